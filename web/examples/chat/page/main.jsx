import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { RespcastProvider } from 'respcast/react'
import { ignoreDoubleClicks } from '../../common/page/double-clicks.ts'
import { api, myId, userHeader } from './api.js'
import { Avatar } from './avatar.jsx'
import { Chat } from './chat.jsx'

ignoreDoubleClicks()

const { url } = await api('GET', '/config.json')
const people = await api('GET', '/people')
const me = people.find(({ id }) => id === myId)

createRoot(document.getElementById('root')).render(
  <StrictMode>
    <RespcastProvider url={url} authorize="/token" tokenHeaders={userHeader} user={me?.id ?? null}>
      {me ? <Chat me={me} people={people} /> : <SignIn />}
    </RespcastProvider>
  </StrictMode>,
)

function SignIn() {
  return (
    <main className="sign-in">
      <h1>Who are you?</h1>
      <p className="hint">Open a second window as someone else, and chat.</p>
      {people.map(({ id, name }) => (
        <a key={id} href={`?as=${id}`}>
          <Avatar name={name} /> {name}
        </a>
      ))}
    </main>
  )
}

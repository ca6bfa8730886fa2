import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { connect } from 'respcast/client'
import { RespcastProvider } from 'respcast/react'
import { api, myId } from './api.js'
import { Avatar } from './avatar.jsx'
import { Chat } from './chat.jsx'

const { url } = await (await api('GET', '/config.json')).json()
const people = await (await api('GET', '/people')).json()
const me = people.find(({ id }) => id === myId)

const client = connect(url, {
  lazy: true,
  // Opening a room that the token lacks fetches a token for all channels that the page wants.
  askWhenDenied: true,
  token: async ({ channels, signal }) =>
    (await api('POST', '/token', { body: channels, signal })).text(),
})

createRoot(document.getElementById('root')).render(
  <StrictMode>
    <RespcastProvider client={client}>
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

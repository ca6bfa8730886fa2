import { StrictMode, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { RespcastProvider, useSubscription } from 'respcast/react'
import { ignoreDoubleClicks } from '../../common/page/double-clicks.ts'
import type { channels } from '../channels.ts'
import { Orders } from './orders.tsx'

declare module 'respcast/react' {
  interface Register {
    channels: typeof channels
  }
}

// A stand-in for your sign-in.
const user = new URLSearchParams(location.search).get('user') ?? 'ann'
document.cookie = `user=${user}`

function App() {
  const [org, setOrg] = useState('acme')
  return (
    <>
      <header>
        <h1>Orders</h1>
        <select
          aria-label="Organization"
          value={org}
          onChange={({ target }) => setOrg(target.value)}
        >
          <option>acme</option>
          <option>globex</option>
        </select>
        <span>
          Signed in as <b>{user}</b>
        </span>
      </header>
      <Orders key={org} org={org} user={user} />
      <Inbox />
    </>
  )
}

function Inbox() {
  const [notices, setNotices] = useState<string[]>([])
  const add = (text: string) => setNotices((all) => [text, ...all].slice(0, 10))
  useSubscription(`inbox:${user}`, {
    onMessage: ({ data }) => add(data.text),
    on: { gap: () => add('Some notifications may be missing.') },
  })
  return (
    <aside>
      <h2>Notifications</h2>
      <ul aria-label="Notifications">
        {notices.map((text, at) => (
          <li key={at}>{text}</li>
        ))}
      </ul>
    </aside>
  )
}

ignoreDoubleClicks()

const url = import.meta.env.VITE_RESPCAST_URL ?? '/respcast'

createRoot(document.getElementById('root')!).render(
  <StrictMode>
    <RespcastProvider url={url} authorize="/api/token" user={user}>
      <App />
    </RespcastProvider>
  </StrictMode>,
)

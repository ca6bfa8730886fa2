import { StrictMode, type SubmitEvent } from 'react'
import { createRoot } from 'react-dom/client'
import { RespcastProvider, useChannel } from 'respcast/react'
import { ignoreDoubleClicks } from '../../common/page/double-clicks.ts'
import type { channels } from '../channels.ts'
import { freePlace } from '../layout.ts'
import { boardId, credentials, user } from './api.ts'
import { Surface } from './surface.tsx'
import { useCards } from './use-cards.ts'

declare module 'respcast/react' {
  interface Register {
    channels: typeof channels
  }
}

function Board({ id }: { id: string }) {
  const { cards, unsent, save, shareKey, status, error } = useCards(id)
  if (status === 'denied') return <p role="alert">{error}</p>

  function add(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault()
    const text = new FormData(event.currentTarget).get('text') as string
    event.currentTarget.reset()
    const place = freePlace(cards) ?? { x: 50, y: 50 }
    void save({ id: crypto.randomUUID(), version: 0, text, ...place })
  }

  return (
    <>
      <header>
        <h1>{id} board</h1>
        <span role="status" className={status}>
          {status === 'live' ? `Live as ${user ?? 'a guest'}` : 'Connecting…'}
        </span>
        <form onSubmit={add}>
          <input name="text" aria-label="New card" placeholder="New card" maxLength={60} required />
          <button>Add</button>
          <a href={shareKey && `?board=${id}#${shareKey}`} target="_blank">
            Guest link
          </a>
        </form>
      </header>
      {error && <p role="alert">{error}</p>}
      <Surface id={id} cards={cards} unsent={unsent} save={save} />
      <Activity id={id} />
    </>
  )
}

function Activity({ id }: { id: string }) {
  // `from` delivers the last message at once. `latest` skips those that a newer one has replaced.
  const { value, error } = useChannel(`board:${id}:activity`, { from: { last: 1 }, latest: true })
  const last = value && `Last change: “${value.data.text}” by ${value.data.user ?? 'a guest'}`
  return <footer>{error ?? last ?? 'Drag a card, or move it with the arrow keys.'}</footer>
}

ignoreDoubleClicks()

const url = import.meta.env.VITE_RESPCAST_URL ?? '/respcast'

createRoot(document.getElementById('root')!).render(
  <StrictMode>
    <RespcastProvider
      url={url}
      authorize="/api/token"
      tokenHeaders={credentials}
      user={user}
      anonymous
    >
      <Board id={boardId} />
    </RespcastProvider>
  </StrictMode>,
)

import { useEffect, useReducer, useState } from 'react'
import { useChannel, useConnection } from 'respcast/react'
import { api } from './api.js'
import { Avatar } from './avatar.jsx'
import { useOutgoing } from './outgoing.jsx'
import { Room } from './room.jsx'
import { Unread } from './unread.jsx'

const LABELS = { online: 'Live', waiting: 'Reconnecting', offline: 'Offline', denied: 'Denied' }

/** The list of rooms, and the open one. */
export function Chat({ me, people }) {
  const { status } = useConnection()
  const { rooms, problem, reload } = useRooms(me)
  // Kept here, so that a message's failure is not lost while another room is open.
  const outgoing = useOutgoing()
  const [openId, setOpenId] = useState('general')
  const room = rooms?.find(({ id }) => id === openId)

  return (
    <div className="chat">
      <nav aria-label="Rooms">
        <h1>Chat</h1>
        <p id="status" role="status" data-status={status}>
          {LABELS[status] ?? 'Connecting'}
        </p>
        {rooms?.map((each) => (
          <button key={each.id} aria-current={each === room} onClick={() => setOpenId(each.id)}>
            # {each.id} {each !== room && <Unread room={each} me={me} />}
          </button>
        ))}
        {problem && (
          <p role="alert">
            Cannot load the rooms. <button onClick={reload}>Try again</button>
          </p>
        )}
        <a href="/" title="Switch user">
          <Avatar name={me.name} /> {me.name}
        </a>
      </nav>
      {room && <Room key={room.id} room={room} me={me} people={people} outgoing={outgoing} />}
      {rooms && !room && <main className="empty">You are not a member of # {openId}.</main>}
    </div>
  )
}

/** Loads the rooms once the inbox is live, and again after each message or gap in it. */
function useRooms(me) {
  const { status, value, gap } = useChannel(`inbox:${me.id}`)
  const [rooms, setRooms] = useState()
  const [problem, setProblem] = useState()
  const [attempt, reload] = useReducer((count) => count + 1, 0)

  useEffect(() => {
    if (status !== 'live') return undefined
    const controller = new AbortController()
    const { signal } = controller
    setProblem(undefined)
    api('GET', '/rooms', { signal })
      .then((response) => response.json())
      .then(setRooms, (error) => signal.aborted || setProblem(error))
    return () => controller.abort()
  }, [status, value, gap, attempt])

  return { rooms, problem, reload }
}

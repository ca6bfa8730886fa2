import { useState } from 'react'
import { useConnection, useLive } from 'respcast/react'
import { useUnsent } from '../../common/page/use-unsent.ts'
import { api } from './api.js'
import { Avatar } from './avatar.jsx'
import { Room } from './room.jsx'
import { Unread } from './unread.jsx'

const LABELS = { online: 'Live', waiting: 'Reconnecting', offline: 'Offline', denied: 'Denied' }

/** The list of rooms, and the open one. */
export function Chat({ me, people }) {
  const connection = useConnection()
  const { rooms, hasFailed, reload } = useRooms(me)
  const status = hasFailed && connection.status === 'online' ? 'waiting' : connection.status
  // Kept here, so that a removal from the open room does not lose a message's outcome.
  const unsent = useUnsent(me.id)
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
        {hasFailed && (
          <p role="alert">
            Cannot load the rooms. <button onClick={reload}>Try again</button>
          </p>
        )}
        <a href="/" title="Switch user">
          <Avatar name={me.name} /> {me.name}
        </a>
      </nav>
      {room && <Room room={room} me={me} people={people} unsent={unsent} />}
      {rooms && !room && <main className="empty">You are not a member of # {openId}.</main>}
    </div>
  )
}

/** Keeps the rooms equal to the database. A message in the inbox says that they have changed. */
function useRooms(me) {
  // `api` throws if the request fails, and the client then repeats it.
  const { data, paused, reload } = useLive(`inbox:${me.id}`, () => api('GET', '/rooms'))
  return { rooms: data, hasFailed: paused?.code === 'LOADFAILED', reload }
}

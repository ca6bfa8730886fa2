import { useEffect } from 'react'
import { useChannel, usePresence } from 'respcast/react'
import { readKey } from './api.js'
import { Avatar } from './avatar.jsx'
import { Composer } from './composer.jsx'
import { Members } from './members.jsx'
import { schema } from './messages.js'
import { Outgoing } from './outgoing.jsx'

const SHOWN_MESSAGES = 50
const CLOCK = new Intl.DateTimeFormat(undefined, { timeStyle: 'short' })

/** The messages and members of a room. */
export function Room({ room, me, people, outgoing }) {
  const { status, loading, value, position, gap, retry } = useChannel(room.channel, {
    schema,
    from: { last: SHOWN_MESSAGES },
    initial: [],
    reduce: (messages, message) => [...messages, message].slice(-SHOWN_MESSAGES),
  })
  // This subscription is what makes you online in the room.
  const here = useChannel(room.here)
  const presence = usePresence(room.here)

  useEffect(() => {
    if (position) localStorage.setItem(readKey(room), position)
  }, [room, position])

  // A removal and a new invitation can both happen between two loads of the rooms.
  useEffect(() => retry(), [room, retry])

  // `members` is undefined in a room above `presence-max-list`, which has only a count.
  const online = [...(presence.members?.values() ?? [])].map(({ subject, info, state }) => ({
    id: subject,
    name: typeof info?.name === 'string' ? info.name : subject,
    isTyping: state === 'typing',
  }))
  const typing = online.filter(({ id, isTyping }) => isTyping && id !== me.id)
  // The server verifies `subject`. The database also has the names of authors who are offline.
  const nameOf = (subject) => people.find(({ id }) => id === subject)?.name ?? subject ?? 'System'

  return (
    <>
      <main>
        <h2># {room.id}</h2>
        <div className="messages" role="log" aria-label="Messages" tabIndex={0}>
          {value.length === 0 && status !== 'denied' && (
            <p className="empty">{loading ? 'Loading messages…' : 'No messages yet.'}</p>
          )}
          <ol>
            {value.map(({ position: key, subject, time, data }) => (
              <li key={key}>
                <Avatar name={nameOf(subject)} />
                <b>{nameOf(subject)}</b>
                {time && <time dateTime={new Date(time).toISOString()}>{CLOCK.format(time)}</time>}
                <p>{data.text}</p>
              </li>
            ))}
          </ol>
        </div>
        <Outgoing channel={room.channel} outgoing={outgoing} />
        {gap && <p role="alert">Some messages may be missing.</p>}
        {status === 'denied' && <p role="alert">You have no access to this room.</p>}
        {(here.denial ?? presence.denial) && status === 'live' && (
          <p className="empty">Presence is not available.</p>
        )}
        <p className="typing">
          {typing.length > 0 &&
            `${typing.map(({ name }) => name).join(', ')} ${typing.length > 1 ? 'are' : 'is'} typing…`}
        </p>
        <Composer
          canSend={!loading && status !== 'denied'}
          onSend={(text) => void outgoing.send(room.channel, text)}
          setState={presence.setState}
        />
      </main>
      {!presence.loading && <Members room={room} me={me} people={people} online={online} />}
    </>
  )
}

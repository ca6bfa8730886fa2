import { useEffect } from 'react'
import { useChannel, usePresence } from 'respcast/react'
import { readKey } from './api.js'
import { Avatar } from './avatar.jsx'
import { Composer } from './composer.jsx'
import { Members } from './members.jsx'
import { newMessage, Outgoing } from './outgoing.jsx'
import { useMessages } from './use-messages.js'

const CLOCK = new Intl.DateTimeFormat(undefined, { timeStyle: 'short' })

/** The messages and members of a room. */
export function Room({ room, me, people, unsent }) {
  const { status, loading, isLoaded, messages, position, mayLackSome } = useMessages(room)
  // This subscription is what makes you online in the room.
  const here = useChannel(room.here)
  const presence = usePresence(room.here)

  useEffect(() => {
    if (position) localStorage.setItem(readKey(room), position)
  }, [room, position])

  // `members` is undefined in a room above `presence-max-list`, which has only a count.
  const online = [...(presence.members?.values() ?? [])].map(({ subject, info, state }) => ({
    id: subject,
    name: typeof info?.name === 'string' ? info.name : subject,
    isTyping: state === 'typing' && presence.status === 'live',
  }))
  const typing = online.filter(({ id, isTyping }) => isTyping && id !== me.id)
  // The server verifies `subject`. The database also has the names of authors who are offline.
  const nameOf = (subject) => people.find(({ id }) => id === subject)?.name ?? subject ?? 'System'

  return (
    <>
      <main>
        <h2># {room.id}</h2>
        <div key={room.id} className="messages" role="log" aria-label="Messages" tabIndex={0}>
          {messages.length === 0 && status !== 'denied' && (
            <p className="empty">{isLoaded ? 'No messages yet.' : 'Loading messages…'}</p>
          )}
          <ol>
            {messages.map(({ key, author, time, text }) => (
              <li key={key}>
                <Avatar name={nameOf(author)} />
                <b>{nameOf(author)}</b>
                {time && <time dateTime={new Date(time).toISOString()}>{CLOCK.format(time)}</time>}
                <p>{text}</p>
              </li>
            ))}
          </ol>
        </div>
        <Outgoing room={room} unsent={unsent} />
        {mayLackSome && <p role="alert">Some messages may be missing.</p>}
        {status === 'denied' && <p role="alert">You have no access to this room.</p>}
        {(here.denial ?? presence.denial) && status === 'live' && (
          <p className="empty">Presence is not available.</p>
        )}
        <p className="typing">
          {typing.length > 0 &&
            `${typing.map(({ name }) => name).join(', ')} ${typing.length > 1 ? 'are' : 'is'} typing…`}
        </p>
        <Composer
          key={room.channel}
          canSend={!loading && status !== 'denied'}
          onSend={(text) => unsent.add(newMessage(room, text))}
          setState={presence.setState}
        />
      </main>
      {!presence.loading && (
        <Members key={room.id} room={room} me={me} people={people} online={online} />
      )}
    </>
  )
}

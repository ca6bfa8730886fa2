import { useEffect, useEffectEvent } from 'react'
import { usePublish } from 'respcast/react'

const TIMEOUT_MS = 120_000

/** A message from before a reload is not among these. It may have been rejected, so its author decides whether to send it again. */
const toSend = new WeakSet()

/** Makes a message that `Outgoing` sends once it is in the list. */
export function newMessage(room, text) {
  const message = { id: crypto.randomUUID(), room: room.id, channel: room.channel, text }
  toSend.add(message)
  return message
}

/** Your messages that the server has not confirmed, of all rooms. */
export function Outgoing({ room, unsent: { items, remove } }) {
  return (
    <ul className="outgoing" aria-label="Unsent messages">
      {items.map((message) => (
        <Unsent key={message.id} room={room} message={message} remove={() => remove(message)} />
      ))}
    </ul>
  )
}

function Unsent({ room, message, remove }) {
  const { publish, pending, error } = usePublish(message.channel)

  // Waits through an outage. Because of the ID, a message that is sent again is stored and shown once.
  async function send() {
    const { id, text } = message
    if (await publish({ id, text }, { timeoutMs: TIMEOUT_MS })) remove()
  }
  const sendIfNew = useEffectEvent(() => toSend.delete(message) && send())
  useEffect(() => void sendIfNew(), [])

  const isPending = pending || toSend.has(message)
  return (
    <li className={isPending ? 'pending' : undefined}>
      <p>
        {message.room !== room.id && <b># {message.room} </b>}
        {message.text}
      </p>
      {isPending ? (
        <small>Sending…</small>
      ) : (
        <>
          <small role="alert">{error ?? 'Your message may not have been sent.'}</small>
          <button onClick={() => void send()}>Try again</button>
          <button onClick={remove}>Dismiss</button>
        </>
      )}
    </li>
  )
}

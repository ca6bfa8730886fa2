import { useState } from 'react'
import { useRespcast } from 'respcast/react'

let lastKey = 0

/** Sends messages, and lists those that are pending or have failed. */
export function useOutgoing() {
  const client = useRespcast()
  const [messages, setMessages] = useState([])
  const remove = (key) => setMessages((all) => all.filter((each) => each.key !== key))

  async function send(channel, text) {
    const key = ++lastKey
    setMessages((all) => [...all, { key, channel, text }])
    try {
      // Waits through an outage, and is delivered once even if it has to be sent again.
      await client.publish(channel, { text }, { retry: true })
      remove(key)
    } catch (error) {
      const problem = describe(error)
      setMessages((all) => all.map((each) => (each.key === key ? { ...each, problem } : each)))
    }
  }

  return { messages, send, remove }
}

function describe({ message, mayBePublished }) {
  const reason = message.replace(/^REJECTED /, '')
  return `${mayBePublished ? 'May not have been sent' : 'Not sent'}: ${reason}`
}

/** Your messages to a channel that the server has not confirmed. */
export function Outgoing({ channel, outgoing: { messages, remove } }) {
  return (
    <ul className="outgoing" aria-label="Unsent messages">
      {messages
        .filter((message) => message.channel === channel)
        .map(({ key, text, problem }) => (
          <li key={key} className={problem ? undefined : 'pending'}>
            <p>{text}</p>
            {problem ? <small role="alert">{problem}</small> : <small>Sending…</small>}
            {problem && <button onClick={() => remove(key)}>Dismiss</button>}
          </li>
        ))}
    </ul>
  )
}

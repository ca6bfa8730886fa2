import { useState } from 'react'
import { useRespcast } from 'respcast/react'
import { MAX_LENGTH } from './messages.js'

const TYPING_MS = 4000

/** The input for a message. It sets the member's state to `typing` while the user types. */
export function Composer({ channel, isLive, setState }) {
  const client = useRespcast()
  const [text, setText] = useState('')
  const [problem, setProblem] = useState('')

  function edit(next) {
    setText(next)
    // The server clears the state, even if this tab is closed. A failure only costs the indicator.
    setState(next === '' ? '' : 'typing', { ttlMs: TYPING_MS }).catch(console.warn)
  }

  async function send(event) {
    event.preventDefault()
    edit('')
    setProblem('')
    try {
      await client.publish(channel, JSON.stringify({ text }))
    } catch (error) {
      setText((typedSince) => text + typedSince)
      setProblem(`The message may not have been sent: ${error.message}`)
    }
  }

  return (
    <form onSubmit={(event) => void send(event)}>
      {problem && <p role="alert">{problem}</p>}
      <input
        aria-label="Message"
        placeholder="Write a message"
        maxLength={MAX_LENGTH}
        value={text}
        onChange={(event) => edit(event.target.value)}
      />
      <button disabled={!isLive || text.trim() === ''}>Send</button>
    </form>
  )
}

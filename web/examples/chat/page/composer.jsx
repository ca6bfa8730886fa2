import { useState } from 'react'
import { MAX_LENGTH } from './messages.js'

const TYPING_MS = 4000

/** The input for a message. It sets the member's state to `typing` while the user types. */
export function Composer({ canSend, onSend, setState }) {
  const [text, setText] = useState('')

  function edit(next) {
    setText(next)
    // The server clears the state, even if this tab is closed. A failure only costs the indicator.
    setState(next === '' ? '' : 'typing', { ttlMs: TYPING_MS }).catch(console.warn)
  }

  function send(event) {
    event.preventDefault()
    onSend(text)
    edit('')
  }

  return (
    <form onSubmit={send}>
      <input
        aria-label="Message"
        placeholder="Write a message"
        maxLength={MAX_LENGTH}
        value={text}
        onChange={(event) => edit(event.target.value)}
      />
      <button disabled={!canSend || text.trim() === ''}>Send</button>
    </form>
  )
}

'use client'

import { useRef, useState } from 'react'
import { useRespcastChat } from 'respcast/ai/react'

export function Assistant({ id, stored }) {
  const { messages, sendMessage, stop, status, errorText } = useRespcastChat({
    id,
    messages: stored,
  })
  const [text, setText] = useState('')
  const log = useRef(null)
  const busy = status === 'submitted' || status === 'streaming'

  function ask(event) {
    event.preventDefault()
    void sendMessage({ text })
    setText('')
    // The log is reversed, so this is its end.
    log.current.scrollTop = 0
  }

  // Stop takes the place of Ask, so it ignores the second click of a double click.
  const cancel = (event) => event.detail < 2 && stop()

  return (
    <>
      <div ref={log} role="log" aria-label="Answers" aria-busy={busy} tabIndex={0}>
        <ol>
          {messages.map((message) => (
            <li key={message.id} className={message.role}>
              <b>{message.role === 'user' ? 'you' : 'assistant'}</b>
              {message.parts.map(showPart)}
            </li>
          ))}
        </ol>
      </div>
      <form onSubmit={ask}>
        {errorText && <p role="alert">{errorText}</p>}
        <input
          aria-label="Question"
          placeholder="Who is online?"
          value={text}
          onChange={(event) => setText(event.target.value)}
        />
        <button disabled={busy || !text}>Ask</button>
        {busy && (
          <button type="button" onClick={cancel}>
            Stop
          </button>
        )}
      </form>
    </>
  )
}

function showPart(part, key) {
  if (part.type === 'tool-whoIsOnline') {
    return <small key={key}>Tool: who is online</small>
  }

  return part.type === 'text' && <p key={key}>{part.text}</p>
}

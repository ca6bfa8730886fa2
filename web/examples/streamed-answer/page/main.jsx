import { useChat } from '@ai-sdk/react'
import { generateId } from 'ai'
import { useState } from 'react'
import { createRoot } from 'react-dom/client'
import { RespcastChatTransport } from 'respcast/ai'
import { client } from '../../common/public/connect.js'

const QUESTION = 'What if my connection drops in mid-answer?'

// The address names the chat, so that a reload or a second tab finds it.
const id = new URLSearchParams(location.search).get('chat') || generateId()
history.replaceState(null, '', `?chat=${encodeURIComponent(id)}`)

const transport = new RespcastChatTransport({ client })

function Chat({ saved }) {
  const { messages, sendMessage, status, error } = useChat({
    id,
    messages: saved,
    transport,
    resume: true,
  })
  const [cancelError, setCancelError] = useState()
  const isBusy = status === 'submitted' || status === 'streaming'

  function ask(event) {
    event.preventDefault()
    setCancelError(undefined)
    void sendMessage({ text: event.target.elements.question.value })
  }

  return (
    <>
      <div role="log" aria-busy={isBusy}>
        {messages.map((message) => (
          <p key={message.id} className={message.role}>
            {message.parts.map((part) => (part.type === 'text' ? part.text : '')).join('')}
          </p>
        ))}
      </div>
      <p id="problem" role="alert">
        {(error ?? cancelError)?.message}
      </p>
      <form onSubmit={ask}>
        <input name="question" aria-label="Question" defaultValue={QUESTION} required />
        <button disabled={isBusy}>Ask</button>
        <button
          type="button"
          disabled={!isBusy}
          onClick={() => void transport.cancel(id).catch(setCancelError)}
        >
          Stop
        </button>
      </form>
    </>
  )
}

const response = await fetch(`/api/chat/${encodeURIComponent(id)}`)
createRoot(document.querySelector('main')).render(
  response.ok ? (
    <Chat saved={await response.json()} />
  ) : (
    <p role="alert">This chat cannot be loaded ({response.status}).</p>
  ),
)

import { generateId } from 'ai'
import { useRef } from 'react'
import { createRoot } from 'react-dom/client'
import { useRespcastChat } from 'respcast/ai/react'
import { RespcastProvider } from 'respcast/react'
import { client } from '../../common/public/connect.js'

const QUESTION = 'What if my connection drops in mid-answer?'

// The address names the chat, so that a reload or a second tab finds it.
const id = new URLSearchParams(location.search).get('chat') || generateId()
history.replaceState(null, '', `?chat=${encodeURIComponent(id)}`)

function Chat() {
  // The backend may contain the server, so its crash looks like an outage. Report one early.
  const { messages, sendMessage, stop, status, errorText } = useRespcastChat({
    id,
    offlineMs: 2000,
  })
  const isBusy = status === 'submitted' || status === 'streaming'
  const log = useRef(null)

  function ask(event) {
    event.preventDefault()
    const { question } = event.target.elements
    void sendMessage({ text: question.value })
    // The log keeps the question even if the request fails, so Enter must not add it again.
    question.value = ''
    // The log is reversed, so this is its end.
    log.current.scrollTop = 0
  }

  return (
    <>
      <div ref={log} role="log" aria-label="Answers" aria-busy={isBusy} tabIndex={0}>
        <div>
          {messages.map((message) => (
            <p key={message.id} className={message.role}>
              {message.parts.map((part) => (part.type === 'text' ? part.text : '')).join('')}
            </p>
          ))}
        </div>
      </div>
      <p id="problem" role="alert">
        {errorText}
      </p>
      <form onSubmit={ask}>
        <input name="question" aria-label="Question" defaultValue={QUESTION} required />
        <button disabled={isBusy}>Ask</button>
        <button type="button" disabled={!isBusy} onClick={() => void stop()}>
          Stop
        </button>
      </form>
    </>
  )
}

createRoot(document.querySelector('main')).render(
  <RespcastProvider client={client}>
    <Chat />
  </RespcastProvider>,
)

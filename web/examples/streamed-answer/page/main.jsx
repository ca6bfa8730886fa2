import { useChat } from '@ai-sdk/react'
import { generateId } from 'ai'
import { useEffect, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { RespcastChatTransport } from 'respcast/ai'
import { client } from '../../common/public/connect.js'

const QUESTION = 'What if my connection drops in mid-answer?'

// The address names the chat, so that a reload or a second tab finds it.
const id = new URLSearchParams(location.search).get('chat') || generateId()
history.replaceState(null, '', `?chat=${encodeURIComponent(id)}`)

// The backend may contain the server, so its crash looks like an outage. Report one early.
const transport = new RespcastChatTransport({ client, offlineMs: 2000 })

async function loadMessages() {
  const response = await fetch(`/api/chat/${encodeURIComponent(id)}`)
  if (!response.ok) throw new Error(`This chat cannot be loaded (${response.status}).`)
  return response.json()
}

function Chat({ saved }) {
  const { messages, setMessages, sendMessage, resumeStream, status, error } = useChat({
    id,
    messages: saved,
    transport,
    resume: true,
  })
  const [requestError, setRequestError] = useState()
  const isBusy = status === 'submitted' || status === 'streaming'

  // After a long outage, the answer is either stored or still running.
  useEffect(() => {
    if (error?.code !== 'ERR_STREAM_OFFLINE') return
    client.connect().then(loadMessages).then(setMessages).then(resumeStream).catch(setRequestError)
  }, [error, setMessages, resumeStream])

  function ask(event) {
    event.preventDefault()
    setRequestError(undefined)
    const { question } = event.target.elements
    void sendMessage({ text: question.value })
    // The log keeps the question even if the request fails, so Enter must not add it again.
    question.value = ''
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
        {(requestError ?? error)?.message}
      </p>
      <form onSubmit={ask}>
        <input name="question" aria-label="Question" defaultValue={QUESTION} required />
        <button disabled={isBusy}>Ask</button>
        <button
          type="button"
          disabled={!isBusy}
          onClick={() => void transport.cancel(id).catch(setRequestError)}
        >
          Stop
        </button>
      </form>
    </>
  )
}

const root = createRoot(document.querySelector('main'))
loadMessages().then(
  (saved) => root.render(<Chat saved={saved} />),
  (error) => root.render(<p role="alert">{error.message}</p>),
)

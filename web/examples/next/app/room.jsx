'use client'

import { useRouter } from 'next/navigation'
import { useEffect, useState } from 'react'
import { useChannel, usePresence, usePublish, useSubscription } from 'respcast/react'
import { deleteMessage, readmitMember, removeMember } from './moderation.js'

export function RefreshOn({ name }) {
  const router = useRouter()
  const refresh = () => router.refresh()
  useSubscription(name, { onMessage: refresh, on: { gap: refresh } })
  return null
}

export function Room({ name, snapshot, user, users, removed, moderator }) {
  const router = useRouter()
  const { value, status, error } = useChannel(name, {
    ...snapshot,
    reduce: addMessage,
    itemKey: (message) => message.id,
    onGap: () => router.refresh(),
  })
  const presence = usePresence(name)
  const online = presence.status === 'live' ? presence.subjects : []

  if (error) return <p role="alert">{error}</p>

  const members = users.filter((id) => !removed.includes(id))
  const messages = value.toSorted((a, b) => a.time - b.time)

  return (
    <>
      <p role="status" className={status}>
        {status === 'live' ? 'Live' : 'Connecting…'}
      </p>
      <ul aria-label="Members">
        {members.map((id) => (
          <li key={id}>
            <b>{id}</b> {online.includes(id) && <small className="live">online</small>}
            {moderator && id !== user && (
              <Moderate verb="Remove" what={id} run={() => removeMember(id)} />
            )}
          </li>
        ))}
        {moderator && removed.map((id) => <RemovedMember key={id} id={id} />)}
      </ul>
      <div role="log" aria-label="Messages" tabIndex={0}>
        <ol>
          {messages.map(({ id, author, text }) => (
            <li key={id} className={author === user ? 'user' : undefined}>
              <b>{author}</b>
              {moderator && text && (
                <Moderate verb="Delete" what={text} run={() => deleteMessage(id)} />
              )}
              <p>{text ?? <i>Deleted by a moderator</i>}</p>
            </li>
          ))}
        </ol>
      </div>
      <Composer name={name} />
    </>
  )
}

// A deletion is final, even if the message is published after it.
function addMessage(messages, { data }) {
  const isDeleted = messages.some(({ id, text }) => id === data.id && text === null)
  return isDeleted ? messages : [...messages, data]
}

function Composer({ name }) {
  const { publish, pending, error } = usePublish(name)
  const [text, setText] = useState('')

  // The browser warns before a reload loses a message that is not sent.
  const isUnsent = pending || Boolean(error && text)
  useEffect(() => {
    if (!isUnsent) return
    const warn = (event) => event.preventDefault()
    addEventListener('beforeunload', warn)
    return () => removeEventListener('beforeunload', warn)
  }, [isUnsent])

  async function send(event) {
    event.preventDefault()
    if (await publish({ text })) setText('')
  }

  return (
    <form onSubmit={(event) => void send(event)}>
      {error && <p role="alert">{error}</p>}
      <input
        aria-label="Message"
        placeholder="Message the lobby"
        value={text}
        readOnly={pending}
        onChange={(event) => setText(event.target.value)}
      />
      <button disabled={pending || !text}>Send</button>
    </form>
  )
}

function RemovedMember({ id }) {
  return (
    <li>
      <s>{id}</s> <Moderate verb="Readmit" what={id} run={() => readmitMember(id)} />
    </li>
  )
}

function Moderate({ verb, what, run }) {
  const [failed, setFailed] = useState(false)

  function click(event) {
    // After the first click of a double click, another button may be here.
    if (event.detail > 1) return
    setFailed(false)
    run().catch(() => setFailed(true))
  }

  return (
    <>
      <button aria-label={`${verb} ${what}`} onClick={click}>
        {verb}
      </button>
      {failed && <small role="alert">That failed. Try again.</small>}
    </>
  )
}

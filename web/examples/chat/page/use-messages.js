import { useState } from 'react'
import { useChannel, useSubscription } from 'respcast/react'
import { api } from './api.js'
import { schema, SHOWN_MESSAGES } from './messages.js'

/** A room's last messages. The database has those that the history has lost, by age or in a crash. */
export function useMessages(room) {
  const { status, loading, value, position, gap } = useChannel(room.channel, {
    schema,
    from: { last: SHOWN_MESSAGES },
    initial: [],
    reduce: (all, { data, subject, time, position: at }) =>
      [...all, { id: data.id ?? at, author: subject, text: data.text, time }].slice(
        -SHOWN_MESSAGES,
      ),
  })

  const [stored, setStored] = useState({})
  useSubscription(room.channel, {
    // `useChannel` decodes the messages, and reports malformed ones.
    codec: 'bytes',
    async onStale() {
      const rows = await api('GET', `/rooms/${room.id}/messages`)
      setStored((all) => ({ ...all, [room.id]: rows }))
    },
  })

  const byKey = new Map()
  for (const message of [...(stored[room.id] ?? []), ...value]) {
    const key = `${message.author} ${message.id}`
    byKey.set(key, { ...message, key })
  }
  const messages = [...byKey.values()].toSorted((a, b) => a.time - b.time).slice(-SHOWN_MESSAGES)
  const isLoaded = !loading && room.id in stored
  return { status, loading, isLoaded, messages, position, mayLackSome: gap && !room.isStored }
}

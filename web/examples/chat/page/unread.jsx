import { useChannel } from 'respcast/react'
import { readKey } from './api.js'
import { schema } from './messages.js'

/** Counts the messages since you last read a room. Their channel has no presence, so you stay offline there. */
export function Unread({ room, me }) {
  const { status, value, gap } = useChannel(room.channel, {
    schema,
    from: localStorage.getItem(readKey(room)) ?? 'start',
    initial: new Set(),
    reduce: (unread, { subject, data, position }) =>
      subject === me.id ? unread : new Set(unread).add(`${subject} ${data.id ?? position}`),
  })
  const label = gap || status === 'denied' ? '?' : value.size
  return (
    label !== 0 && (
      <span className="unread" title="Unread messages">
        {label}
      </span>
    )
  )
}

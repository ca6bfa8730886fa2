import { db } from '../../../demo/db.js'
import { respcast } from '../../backend.js'

export const POST = respcast.hook(async ({ payload, subject, id = crypto.randomUUID() }) => {
  const removal = await db.removals.get(subject)
  if (removal) return { reject: removal.message }
  const text = payload.trim()
  if (!text || text.length > 500) return { reject: 'Write 1 to 500 characters.' }
  if (/https?:\/\//i.test(text)) return { reject: 'Links are not allowed here.' }

  const message = { id: `${subject}/${id}`, author: subject, text, time: Date.now() }
  return { payload: JSON.stringify(await db.messages.insert(message.id, message)) }
})

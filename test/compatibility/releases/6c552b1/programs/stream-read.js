import { readStream } from 'respcast/stream'

async function resumeOrAsk() {
  const stored = sessionStorage.getItem('answer')
  if (stored) return JSON.parse(stored)

  const response = await fetch('/answers', { method: 'POST' })
  const handle = await response.json()
  sessionStorage.setItem('answer', JSON.stringify(handle))
  return handle
}

try {
  for await (const chunk of readStream(client, await resumeOrAsk())) {
    console.log(chunk)
  }
} finally {
  sessionStorage.removeItem('answer')
}

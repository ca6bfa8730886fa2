import { readStream } from 'respcast/stream'

// The stored handle lets a reload continue the same answer.
const handle = sessionStorage.getItem('answer') ?? (await (await fetch('/answers', { method: 'POST' })).text())
sessionStorage.setItem('answer', handle)
try {
  for await (const chunk of readStream(client, JSON.parse(handle))) console.log(chunk)
} finally {
  sessionStorage.removeItem('answer')
}

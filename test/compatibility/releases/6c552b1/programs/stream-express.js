import { publishStream } from 'respcast/stream'

app.post('/answers', requireUser, async (request, response) => {
  const channel = `answer:${request.user}:${crypto.randomUUID()}`
  const handle = await publishStream(respcast, channel, generateWords())

  response.json(handle)
})

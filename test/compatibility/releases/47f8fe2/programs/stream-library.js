import { publishStream } from 'respcast/stream'

app.post('/answers', ({ user }) => publishStream(respcast, `answer:${user}:${crypto.randomUUID()}`, generateWords()))

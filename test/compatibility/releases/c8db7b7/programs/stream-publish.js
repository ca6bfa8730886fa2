import { publishStream } from 'respcast/stream'

app.post('/answers', ({ user }) => publishStream(redis, `answer:${user}:${crypto.randomUUID()}`, generateWords()))

import { connect } from 'respcast/client'

const client = connect('/respcast', { authorize: '/api/token' })

client.subscribe('room:7', (message) => draw(message.data))

await client.publish('room:7', { text: 'hello' }, { retry: true })

const client = connect('/respcast', { authorize: '/api/token' })

const room = client.subscribe('room:7', (message) => draw(message.data))
room.addEventListener('gap', () => reload('room:7'))

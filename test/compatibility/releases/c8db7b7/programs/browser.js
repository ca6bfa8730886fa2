  import { connect } from '/client/client.js'

  const client = connect('wss://push.example.com/ws', {
    // Your own endpoint. The client calls it whenever it needs a new token.
    token: async () => {
      const response = await fetch('/token', { method: 'POST' })
      if (!response.ok) throw new Error(`Token request failed: ${response.status}`)
      return response.text()
    },
  })
  client.subscribe('news:sport', (message) => console.log(message.channel, message.text()))
  client.psubscribe('user:42:*', (message) => console.log(message.channel, message.payload))
  client.on('gap', ({ spanMs }) => console.log(`messages from the last ${spanMs} ms may be missing`))
  client.on('denied', ({ name, code }) => console.log(`${name}: ${code}`))
  await client.subscribe('room:7', (message) => console.log(message.text())).ready
  await client.publish('room:7', 'hello')

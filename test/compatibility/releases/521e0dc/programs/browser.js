  import { connect } from '/client/client.js'

  const client = connect('wss://push.example.com/ws', {
    // Your own endpoint. Asked at the start, before the token ends, and after a refusal; never for a mere loss of network.
    token: async () => (await fetch('/token', { method: 'POST' })).text(),
  })
  client.subscribe('news:sport', (message) => console.log(message.channel, message.text()))
  client.psubscribe('user:42:*', (message) => console.log(message.channel, message.payload))
  client.on('gap', ({ spanMs }) => console.log(`messages of the last ${spanMs} ms may be missing`))
  client.on('denied', ({ name, code }) => console.log(`${name}: ${code}`))
  await client.subscribe('room:7', (message) => console.log(message.text())).ready
  await client.publish('room:7', 'hello')

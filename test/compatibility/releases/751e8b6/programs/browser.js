  import { connect } from '/client/client.js'

  const client = connect('wss://push.example.com/ws', {
    // Your own endpoint. Called at the start, before the token expires, and after a refusal; not after a mere network loss.
    token: async () => {
      const response = await fetch('/token', { method: 'POST' })
      if (!response.ok) throw new Error(`no token: ${response.status}`)
      return response.text()
    },
  })
  client.subscribe('news:sport', (message) => console.log(message.channel, message.text()))
  client.psubscribe('user:42:*', (message) => console.log(message.channel, message.payload))
  client.on('gap', ({ spanMs }) => console.log(`messages of the last ${spanMs} ms may be missing`))
  client.on('denied', ({ name, code }) => console.log(`${name}: ${code}`))
  await client.subscribe('room:7', (message) => console.log(message.text())).ready
  await client.publish('room:7', 'hello')

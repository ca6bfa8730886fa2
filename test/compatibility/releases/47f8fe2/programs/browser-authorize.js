  import { connect } from 'https://push.example.com/client/client.js'

  const client = connect('https://push.example.com', { authorize: '/token' })
  client.on('gap', ({ spanMs }) => console.log(`messages from the last ${spanMs} ms may be missing`))
  client.on('denied', ({ name, code }) => console.log(`${name}: ${code}`))
  await client.subscribe('room:7', ({ data }) => console.log(data)).ready
  await client.publish('room:7', { text: 'hello' })

  import { connect } from 'https://push.example.com/client/client.js'

  const client = connect('https://push.example.com', { authorize: '/api/token' })

  client.subscribe('news', (message) => console.log(message.data))

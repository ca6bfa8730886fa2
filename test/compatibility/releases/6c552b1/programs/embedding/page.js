import { connect } from 'respcast/client'

const client = connect('/respcast', { authorize: '/api/token' })
client.subscribe('news', (message) => console.log(message.data.text))

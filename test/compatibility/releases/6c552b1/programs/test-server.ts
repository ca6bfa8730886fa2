import { connect } from 'respcast/client'
import { TestServer } from 'respcast/testing'

const server = new TestServer()
const client = connect('ws://test/ws', {
  token: 'any',
  appDefaults: true,
  WebSocket: server.WebSocket,
})

const seen: unknown[] = []
await client.subscribe('news', ({ data }) => seen.push(data)).ready

// Returns the number of receivers, as PUBLISH does.
server.publish('news', JSON.stringify('hello'))
await client.publish('news', 'there')

// Prints [ 'hello', 'there' ] 1
console.log(seen, server.published.length)
client.close()

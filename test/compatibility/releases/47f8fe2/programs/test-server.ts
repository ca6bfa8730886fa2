import { connect } from 'respcast/client'
import { TestServer } from 'respcast/testing'

const server = new TestServer()
const client = connect('ws://test/ws', { token: 'any', WebSocket: server.WebSocket })
const seen: string[] = []
await client.subscribe('news', (message) => seen.push(message.text())).ready
server.publish('news', 'hello') // 1, as PUBLISH answers
await client.publish('news', 'there')
console.log(seen, server.published.length) // [ 'hello', 'there' ] 1
client.close()

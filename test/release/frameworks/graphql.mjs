import { EventEmitter, once } from 'node:events'
import { RedisPubSub } from 'graphql-redis-subscriptions'

const pubsub = new RedisPubSub({ connection: JSON.parse(process.argv[2]) })
const received = new EventEmitter()
await pubsub.subscribe('room:7', (value) => received.emit('value', value))
const [[value]] = await Promise.all([
  once(received, 'value'),
  pubsub.publish('room:7', { text: 'hello' }),
])
console.log(JSON.stringify(value))
await pubsub.close()

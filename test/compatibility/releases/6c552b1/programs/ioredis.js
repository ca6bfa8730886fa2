import { Redis } from 'ioredis'

const subscriber = new Redis(6380)
const publisher = new Redis(6380)

subscriber.on('message', (channel, message) => {
  console.log(message)
  subscriber.disconnect()
  publisher.disconnect()
})

await subscriber.subscribe('news')
await publisher.publish('news', 'hello')

import { createClient } from 'redis'

const subscriber = await createClient({ url: 'redis://127.0.0.1:6380' }).connect()
const publisher = await subscriber.duplicate().connect()

await subscriber.subscribe('news', async (message) => {
  console.log(message)
  await Promise.all([subscriber.close(), publisher.close()])
})

await publisher.publish('news', 'hello')

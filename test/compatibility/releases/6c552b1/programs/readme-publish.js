import { createClient } from 'redis'

const redis = await createClient({ url: 'redis://127.0.0.1:6380' }).connect()
await redis.publish('user:ann', JSON.stringify({ text: 'Shipped' }))
await redis.close()

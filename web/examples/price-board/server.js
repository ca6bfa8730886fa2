import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectRedis, createApp, listen } from '../common/backend.js'

const TICK_MS = 200
const STEMS = 'AL BR CO DY EN FI GE HA IN JU KI LU ME NO OR PA QU RO SY TE'.split(' ')
const ENDINGS = 'B C D K L M N R T X'.split(' ')

// A connection holds at most 256 subscriptions by default (`ws-max-subscriptions`).
const stocks = STEMS.flatMap((stem) =>
  ENDINGS.map((ending) => {
    const open = 10 + Math.random() * 490
    return { symbol: stem + ending, open, price: open * (0.98 + Math.random() * 0.04) }
  }),
)

const { app, respcast, redisUrl } = await createApp(import.meta.dirname)
const redis = await connectRedis(redisUrl)

app.post('/token', () => respcast.token(`guest-${randomUUID()}`, { subscribe: ['price:*'] }))
app.get('/symbols', () => stocks.map(({ symbol }) => symbol))

/** Moves a price at random and publishes it. Each symbol has its own channel, which is the unit of conflation. */
function tick(stock) {
  stock.price *= 1 + (Math.random() - 0.5) / 1000
  const price = Number(stock.price.toFixed(2))
  const change = Number(((stock.price / stock.open - 1) * 100).toFixed(2))
  return redis.publish(`price:${stock.symbol}`, JSON.stringify({ price, change }))
}

await Promise.all(stocks.map(tick))
await listen(app)

// 1,000 messages a second, or about 100 kB/s for a subscriber without conflation.
for (;;) {
  await sleep(TICK_MS)
  await Promise.all(stocks.map(tick)).catch((error) => app.log.error(error))
}

/**
 * Prints the results of docs/reference/performance.md about declared channels: `npm run measure -- channels`. An embedded server with the public
 * limits, its token route and the page share one process, and use loopback.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { attach } from 'respcast'
import { defineChannels } from 'respcast/backend'
import { connect } from 'respcast/client'
import { WebSocket } from 'ws'
import { nowMs, sleep, spread } from './figures.ts'

const ROUNDS = 15
const counts = { callbacks: 0, requests: 0, bytes: 0 }
/** Stands in for a database query. */
const subscribe = () => (counts.callbacks++, sleep(2).then(() => true))
const channels = defineChannels({
  'row:{id}': { history: true, subscribe },
  'job:{id}': { presence: true, subscribe },
})
const server = createServer((request, response) => void route(request, response))
const directives = { 'token-log-file': '', 'token-audit-file': '' }
const respcast = await attach(server, { channels, directives })
const route = respcast.tokenRoute({ user: () => 'ann' })
await once(server.listen(0, '127.0.0.1'), 'listening')
const origin = `http://127.0.0.1:${server.address().port}`

async function authorize({ reason: _reason, signal: _signal, ...request }) {
  const body = JSON.stringify(request)
  const token = await (await fetch(origin, { method: 'POST', body })).text()
  counts.requests++
  counts.bytes = token.length
  return token
}

const namesOf = (family, count) =>
  Array.from({ length: count }, () => `${family}:${crypto.randomUUID()}`)
const openPage = () => connect(`${origin}/respcast`, { authorize, WebSocket })

async function timed(run) {
  const startMs = nowMs()
  await run()
  return nowMs() - startMs
}

for (const open of [1, 20, 200]) {
  const client = openPage()
  const others = namesOf('row', open).map((name) => client.subscribe(name))
  await Promise.all(others.map(({ ready }) => ready))
  const [times, rechecks] = [[], []]
  let cost, onLive
  others.at(-1).addEventListener('status', ({ detail }) => detail === 'live' && onLive())
  for (const name of namesOf('row', ROUNDS)) {
    counts.callbacks = counts.requests = 0
    const subscription = client.subscribe(name)
    times.push(await timed(() => subscription.ready))
    cost = JSON.stringify(counts)
    await subscription.unsubscribe()
  }
  for (let round = 0; round < ROUNDS; round++) {
    const back = new Promise((resolve) => (onLive = resolve))
    rechecks.push(await timed(() => Promise.all([respcast.recheck('ann'), back])))
  }
  console.log(
    `${open} open: one more ${spread(times)}; ${cost}; live after a recheck ${spread(rechecks)}`,
  )
  client.close()
}

const times = []
for (let round = 0; round < 5; round++) {
  const client = openPage()
  const rows = namesOf('job', 200).flatMap((name) => [
    client.subscribe(name),
    client.presence(name),
  ])
  times.push(await timed(() => Promise.all(rows.map(({ ready }) => ready))))
  client.close()
}
console.log(`200 rows with presence: ${spread(times)}; a token of ${counts.bytes} bytes`)
await respcast.close()
server.close().closeAllConnections()

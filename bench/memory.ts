/**
 * The memory of history and presence: `npm run bench -- memory [--scale X]`. `--scale 0.1` runs a tenth of each load. It needs Linux and
 * Valkey.
 */
import { parseArgs } from 'node:util'
import { itemsOf } from '../server/fleet/upstream/replies.ts'
import { historyNames } from '../server/history/upstream/names.ts'
import { askNode, textOf, waitUntil } from '../test/support/topologies/ask-node.ts'
import { GatewayProcess } from '../test/support/topologies/gateway.ts'
import { startStandalone } from '../test/support/topologies/standalone.ts'
import { connectRaw, connectWebSocket } from '../test/support/wire/resp-client.ts'
import { memoryOf, withRespcast } from './respcast-server.ts'
import { benchToken } from './tokens.ts'

const { values } = parseArgs({ options: { scale: { type: 'string', default: '1' } } })

/** Publishes or logins in flight. */
const BATCH = 200
const PAYLOAD = 'x'.repeat(100)

const scaled = (count: number): number => Math.ceil((count * Number(values.scale)) / BATCH) * BATCH
const batchFrom = (first: number): number[] => Array.from({ length: BATCH }, (_, at) => first + at)

/** Publishes one message to each of `count` channels. */
async function publishToEach(port: number, count: number): Promise<void> {
  const client = await connectRaw(port)
  for (let first = 0; first < count; first += BATCH) {
    const commands = batchFrom(first).map((at) => `PUBLISH bench.${at} ${PAYLOAD}\r\n`)
    client.send(`${commands.join('')}PING\r\n`)
    await client.takeUntil('+PONG\r\n')
  }
  client.destroy()
}

function manyChannels(count: number): Promise<string> {
  return withRespcast(['history bench.*'], async (server) => {
    await publishToEach(server.port, count)
    return `${count} channels with history: ${memoryOf(server)['peak MB']} MB at the peak`
  })
}

async function upstreamHistory(channels: number, rounds: number): Promise<string> {
  const { node, url } = await startStandalone()
  const gateway = await GatewayProcess.start({
    upstream: url,
    directives: ['--history', 'bench.*'],
  })
  let published = 0
  const recorded = async (): Promise<number> =>
    Number(textOf((await askNode(node, 'HGET', historyNames('default').state, 'head')) ?? '0'))
  /** Leaves out the buffers of connections, which come and go with the load. */
  const usedAfter = async (more: number): Promise<number> => {
    for (let round = 0; round < more; round++) {
      await publishToEach(node.port, channels)
      published += channels
      await waitUntil(`${published} recorded messages`, async () => (await recorded()) >= published)
    }
    await node.ask('SLOWLOG', 'RESET')
    const info = textOf(await node.ask('INFO', 'memory'))
    const field = (name: string): number =>
      Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(info)?.[1])
    return field('used_memory') - field('mem_clients_normal')
  }
  try {
    const [empty, withOne, withAll] = [
      await usedAfter(0),
      await usedAfter(1),
      await usedAfter(rounds),
    ]
    const [first, further] = [(withOne - empty) / channels, (withAll - withOne) / channels / rounds]
    return `Valkey: ${first.toFixed(0)} bytes for a channel's first message, ${further.toFixed(0)} for each further one`
  } finally {
    await gateway.stop()
    await node.stop()
  }
}

/** Members stay through their grace period, so that the room can have more of them than a process has descriptors. */
function largeRoom(count: number): Promise<string> {
  return withRespcast(['presence bench.*', 'presence-grace 3600'], async (server) => {
    const visit = async (user: number): Promise<void> => {
      const token = benchToken('HS256', { sub: `u${user}` })
      const client = await connectWebSocket(`ws://127.0.0.1:${server.httpPort}/ws`, { token })
      client.command('SUBSCRIBE', 'bench.room')
      await client.takeUntil('bench.room\r\n:1\r\n')
      client.destroy()
    }
    for (let first = 0; first < count; first += BATCH)
      await Promise.all(batchFrom(first).map(visit))
    const [members] = itemsOf(await askNode(server, 'PRESENCE', 'COUNT', 'bench.room'))
    return `A room of ${Number(members)} members: ${memoryOf(server)['peak MB']} MB at the peak`
  })
}

console.log(await manyChannels(scaled(2_000_000)))
console.log(await upstreamHistory(scaled(5_000), 19))
console.log(await largeRoom(scaled(100_000)))

/** One load on one server: subscribers that only count bytes, and a publisher with a fixed rate. */
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { get } from 'node:http'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { jsonText } from '../../test/support/wire/compression.ts'
import { clientFrame } from '../../test/support/wire/raw-upgrade.ts'
import { connectRaw, encodeCommand } from '../../test/support/wire/resp-client.ts'
import type { BenchServer } from '../servers.ts'
import { benchToken } from '../tokens.ts'

export interface Load {
  readonly subscribers: number
  /** Messages per second. */
  readonly rate: number
}

/** Both per delivery. */
export interface Result {
  readonly cpuMicros: number
  readonly wireBytes: number
}

const PAYLOAD_BYTES = 2_048
const COMMANDS = Array.from({ length: 256 }, (_, seed) =>
  encodeCommand('PUBLISH', 'bench', jsonText(PAYLOAD_BYTES, seed)),
)

/** Of all threads, and in nanoseconds at the source: the ticks of `stat` are too coarse for a short run. */
function cpuMicros(pid: number): number {
  return readdirSync(`/proc/${pid}/task`)
    .map((task) =>
      Number.parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'latin1'), 10),
    )
    .reduce((sum, nanos) => sum + nanos / 1_000, 0)
}

/** Subscribes, which also waits for all earlier messages. It retries, because another build may compress the reply along with them. */
async function confirm(socket: Socket): Promise<void> {
  const reply = { isSeen: false }
  const look = (chunk: Buffer): void => void (reply.isSeen ||= chunk.includes('subscribe'))
  socket.on('data', look)
  while (!reply.isSeen) {
    if (socket.destroyed) throw new Error('a subscriber was disconnected')
    socket.write(clientFrame(encodeCommand('SUBSCRIBE', 'bench')))
    await sleep(100)
  }
  socket.off('data', look)
}

/** Offers compression as Chromium does. It never inflates, which would make the generator the bottleneck. */
async function subscribe(port: number): Promise<Socket> {
  const headers = {
    connection: 'Upgrade',
    upgrade: 'websocket',
    authorization: `Bearer ${benchToken()}`,
    'sec-websocket-version': '13',
    'sec-websocket-key': Buffer.alloc(16).toString('base64'),
    'sec-websocket-extensions': 'permessage-deflate; client_max_window_bits',
  }
  const request = get({ host: '127.0.0.1', port, path: '/ws', headers })
  request.on('response', ({ statusCode }) =>
    request.destroy(new Error(`the upgrade failed with ${statusCode}`)),
  )
  const [, socket] = (await once(request, 'upgrade')) as [unknown, Socket]
  await confirm(socket)
  return socket
}

export async function measure(
  server: BenchServer,
  { subscribers, rate }: Load,
  seconds: number,
): Promise<Result> {
  const sockets = await Promise.all(
    Array.from({ length: subscribers }, () => subscribe(server.httpPort)),
  )
  const publisher = await connectRaw(server.port)
  const bytesRead = (): number => sockets.reduce((sum, socket) => sum + socket.bytesRead, 0)
  const count = Math.round(rate * seconds)

  async function publish(): Promise<void> {
    const startMs = performance.now()
    for (let sent = 0; sent < count; sent++) {
      const waitMs = startMs + (sent * 1_000) / rate - performance.now()
      if (waitMs > 0) await sleep(waitMs)
      publisher.send(COMMANDS[sent % COMMANDS.length] as Buffer)
    }
    await publisher.takeExactly(`:${subscribers}\r\n`.repeat(count))
    await Promise.all(sockets.map(confirm))
  }

  try {
    // Warm-up.
    await publish()
    const [cpuBefore, bytesBefore] = [cpuMicros(server.pid), bytesRead()]
    await publish()
    const deliveries = count * subscribers
    return {
      cpuMicros: (cpuMicros(server.pid) - cpuBefore) / deliveries,
      wireBytes: (bytesRead() - bytesBefore) / deliveries,
    }
  } finally {
    for (const socket of [publisher, ...sockets]) socket.destroy()
  }
}

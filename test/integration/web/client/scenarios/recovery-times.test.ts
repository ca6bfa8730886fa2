/** The default backoff and heartbeat, on a fake clock. */
import { describe, expect, test } from 'vitest'
import { settingsOf } from '../../../../../web/client/options.ts'
import { seededRandom } from '../../../../support/model/random.ts'
import type { FakeServer } from '../../../../unit/web/client/support/fake-server.ts'
import { hearing, online } from '../../../../unit/web/client/support/scenes.ts'

const DEFAULTS = { token: 'a.b.c', heartbeatMs: settingsOf({}).heartbeatMs }

/** The times of one client's attempts, from the start of an outage. The last one succeeds. */
async function attemptsIn(outageMs: number, random: () => number): Promise<number[]> {
  const { server, client } = await online(DEFAULTS)
  const times: number[] = []
  for (let nowMs = 0; nowMs < outageMs; times.push(nowMs)) {
    server.randomValue = random()
    await server.socket.end()
    const { state } = client
    if (state.status !== 'waiting') throw new Error(`The client is ${state.status}`)
    await server.pass(state.retryInMs)
    nowMs += state.retryInMs
  }
  expect(server.sockets).toHaveLength(1 + times.length)
  return times
}

function fleet(size: number, outageMs: number): Promise<number[][]> {
  return Promise.all(
    Array.from({ length: size }, (_, seed) => attemptsIn(outageMs, seededRandom(seed + 1))),
  )
}

/** Passes time until the client drops its socket. @returns That time. */
async function timeToDrop(server: FakeServer): Promise<number> {
  const { socket } = server
  let ms = 0
  for (; !socket.closed && ms < 100_000; ms += 100) await server.pass(100)
  return ms
}

describe('an outage', () => {
  test.each([1000, 3000, 10_000, 60_000])(
    'of %d ms costs at most a second and a quarter of its length more',
    async (outageMs) => {
      const delays = (await fleet(300, outageMs)).map((times) => Math.max(...times) - outageMs)
      const boundMs = 1000 + outageMs / 4
      expect(Math.max(...delays)).toBeLessThan(boundMs)
      expect(delays.reduce((sum, ms) => sum + ms) / delays.length).toBeLessThan(boundMs * 0.4)
    },
  )

  test('that lasts causes ever fewer attempts, without waves', async () => {
    const size = 300
    const times = (await fleet(size, 600_000)).flat()
    const perClientAndSecond = (from: number, to: number): number =>
      times.filter((ms) => ms >= from * 1000 && ms < to * 1000).length / size / (to - from)
    expect(perClientAndSecond(0, 3)).toBeLessThan(2.2)
    expect(perClientAndSecond(10, 30)).toBeLessThan(0.45)
    expect(perClientAndSecond(90, 600)).toBeLessThan(0.11)
    for (let second = 90; second < 600; second++)
      expect(perClientAndSecond(second, second + 1)).toBeLessThan(0.2)
  })

  test('after a stable time online starts with short waits again', async () => {
    const { server, client } = await online()
    server.randomValue = 0.5
    const fail = async (count: number): Promise<void> => {
      for (let attempt = 0; attempt < count; attempt++) {
        await server.pass(attempt === 0 ? 0 : 10_000 - 1)
        await server.socket.end()
      }
    }
    await fail(20)
    await server.pass(9000)
    await server.online()
    await server.pass(10_000)
    await fail(3)
    expect(client.state).toMatchObject({ status: 'waiting', retryInMs: 593 })
  })
})

describe('the heartbeat', () => {
  test.each([100, 2500, 4900, 7700])(
    'replaces a socket 13 s after its last data, which came at %d ms',
    async (lastMs) => {
      const { server, client } = await online(DEFAULTS)
      await hearing(server, client)
      await server.pass(lastMs)
      server.socket.push('message', 'news', 'x')
      expect(await timeToDrop(server)).toBe(13_000)
    },
  )

  test('sends an idle server at most six PINGs a minute', async () => {
    const { server } = await online(DEFAULTS)
    let pings = 0
    for (let second = 0; second < 600; second++) {
      await server.pass(1000)
      for (const _ of server.socket.commands()) {
        pings++
        server.socket.receive('+PONG\r\n')
      }
    }
    expect(pings).toBeGreaterThan(50)
    expect(pings).toBeLessThanOrEqual(60)
    expect(server.sockets).toHaveLength(1)
  })

  test.each([16, 64, 256, 360])(
    'keeps a link of 30 kB/s whose PONG waits behind frames of %d kB, and still notices its death',
    async (kilobytes) => {
      const { server, client } = await online(DEFAULTS)
      await hearing(server, client)
      for (let frame = 0; frame < 50; frame++) {
        await server.pass(Math.round((kilobytes / 30) * 1000))
        server.socket.push('message', 'news', 'x')
      }
      expect([client.state.status, server.sockets.length]).toEqual(['online', 1])
      expect(await timeToDrop(server)).toBe(13_000)
    },
  )

  test('waits longer after each timeout, so that a large message gets through, until a PING is answered', async () => {
    const { server } = await online(DEFAULTS)
    const times: number[] = []
    for (let link = 0; link < 4; link++) {
      times.push(await timeToDrop(server))
      await server.pass(0)
      await server.online()
    }
    expect(times).toEqual([13_000, 22_000, 58_000, 58_000])
    await server.pass(10_000)
    server.socket.receive('+PONG\r\n')
    expect(await timeToDrop(server)).toBe(13_000)
  })
})

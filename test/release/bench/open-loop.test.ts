import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { io } from 'socket.io-client'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { compile } from '../../../bench/c-program.ts'
import { contenders, select } from '../../../bench/contenders.ts'
import { withDeployment } from '../../../bench/fleet/measure.ts'
import { setups } from '../../../bench/fleet/setups.ts'
import { buildGenerator, connectGenerator } from '../../../bench/latency/generator.ts'
import { INBOX } from '../../../bench/latency/loads.ts'
import { measureStorm, SCENARIOS } from '../../../bench/storm/measure.ts'
import { askNode, textOf } from '../../support/topologies/ask-node.ts'
import { makeCertificates, type Certificates } from '../../support/network/certificates.ts'

const LOAD = { name: 'rooms', channels: 20, subscribers: 100, rates: [500] } as const

/** A short form of `npm run bench`. */
describe('an open-loop load', () => {
  let folder: string
  let binary: string
  let certificates: Certificates

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'openload-'))
    binary = buildGenerator(folder)
    compile('storm/storm.c', folder)
    certificates = await makeCertificates()
  })

  afterAll(() => {
    certificates.remove()
    rmSync(folder, { recursive: true })
  })

  const contenderOf = (name: string) => select(contenders(certificates.server, ''), name)[0]

  async function connect(name: string, load = LOAD, options = {}) {
    const { server, target } = await contenderOf(name).start()
    onTestFinished(() => server.stop())
    const generator = await connectGenerator(
      binary,
      { ...target, ...options, pid: server.pid },
      load,
    )
    onTestFinished(() => generator.stop())
    return { ...generator, server }
  }

  test.each(['Respcast, TLS', 'gateway', 'Valkey', 'Nchan', 'Socket.IO', 'plain ws'])(
    'is delivered completely by %s',
    async (name) => {
      const trial = await (await connect(name)).run(500, 0.1)
      expect(trial).toMatchObject({ planned: 50, published: 50, deliveries: 250 })
      expect(trial.p99Ms).toBeGreaterThan(0)
    },
  )

  test.each([
    ['Socket.IO', ['hello']],
    ['Socket.IO with recovery', ['hello', expect.any(String)]],
  ])('on %s has an offset in each message only with recovery', async (name, expected) => {
    const { server, target } = await contenderOf(name).start()
    onTestFinished(() => server.stop())
    const socket = io(`ws://127.0.0.1:${server.port}/rooms`, {
      transports: ['websocket'],
      auth: { token: target.token },
    })
    onTestFinished(() => void socket.close())
    await socket.emitWithAck('subscribe', 'news')
    const message = new Promise((resolve) => socket.once('message', (...args) => resolve(args)))
    socket.emit('publish', 'news', 'hello')
    expect(await message).toEqual(expected)
  })

  test.each(setups())('published to Valkey is delivered completely: $name', async (setup) => {
    const load = { ...LOAD, rate: 500 }
    const trial = await withDeployment(binary, setup, load, (one) => one.steady(0.1))
    expect(trial).toMatchObject({ published: 50, deliveries: 250 })
  })

  test('far past capacity slows the publisher, and loses no message or subscriber', async () => {
    const generator = await connect('Respcast')
    const trial = await generator.run(50_000_000, 0.3)
    expect(trial.published).toBeGreaterThan(0)
    expect(trial.published).toBeLessThan(trial.planned)
    expect(trial.deliveries).toBe(trial.published * 5)
  })

  test("at three times a gateway's capacity causes gaps under upstream-max-lag, and no silent loss", async () => {
    const { run, server } = await connect('gateway', INBOX, { lossy: 1 })
    const flood = await run(1_000_000, 0.5)
    const capacity = flood.deliveries / flood.seconds
    await askNode(server, 'CONFIG', 'SET', 'upstream-max-lag', '500')

    const overload = await run(capacity * 3, 5)
    expect(overload.deliveries).toBeGreaterThan(0)
    expect(overload.deliveries).toBeLessThan(overload.published)
    expect(overload.unnotified).toBe(0)
    expect(textOf(await askNode(server, 'INFO', 'upstream'))).toMatch(/upstream_gaps:.*lag=/)
    expect(await run(1_000, 0.5)).toMatchObject({ deliveries: 500, gapped: 0 })
  })

  test.each(['Respcast, TLS', 'gateway', 'plain ws', 'Socket.IO with recovery'])(
    'continues during a reconnect storm on %s',
    async (name) => {
      const { live, others } = await measureStorm(contenderOf(name), SCENARIOS[0], {
        folder,
        clients: 200,
        others: 50,
        directives: [],
      })
      expect([live, others.deliveries]).toEqual([200, others.published])
    },
  )
})

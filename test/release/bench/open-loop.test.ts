import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { contenders } from '../../bench/contenders.ts'
import { buildGenerator, connectGenerator } from '../../bench/latency/generator.ts'
import { makeCertificates, type Certificates } from '../../support/certificates.ts'

const LOAD = { name: 'rooms', channels: 20, subscribers: 100, rates: [500] } as const

/** A short form of `npm run bench`. */
describe('an open-loop load', () => {
  let folder: string
  let binary: string
  let certificates: Certificates

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'openload-'))
    binary = buildGenerator(folder)
    certificates = await makeCertificates()
  })

  afterAll(() => {
    certificates.remove()
    rmSync(folder, { recursive: true })
  })

  async function connect(name: string) {
    const contender = contenders(certificates.server, '').find((one) => one.name === name)
    if (!contender) throw new Error(`no contender is named ${name}`)
    const { server, target } = await contender.start()
    onTestFinished(() => server.stop())
    const generator = await connectGenerator(binary, { ...target, pid: server.pid }, LOAD)
    onTestFinished(() => generator.stop())
    return generator
  }

  test.each(['Respcast, TLS', 'gateway', 'Valkey', 'plain ws'])(
    'is delivered completely by %s',
    async (name) => {
      const trial = await (await connect(name)).run(500, 0.1)
      expect(trial).toMatchObject({ planned: 50, published: 50, deliveries: 250 })
      expect(trial.p99Ms).toBeGreaterThan(0)
    },
  )

  test('far past capacity slows the publisher, and loses no message or subscriber', async () => {
    const generator = await connect('Respcast')
    const trial = await generator.run(50_000_000, 0.3)
    expect(trial.published).toBeGreaterThan(0)
    expect(trial.published).toBeLessThan(trial.planned)
    expect(trial.deliveries).toBe(trial.published * 5)
  })
})

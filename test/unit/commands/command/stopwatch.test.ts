import { describe, expect, test, vi } from 'vitest'
import { command, TestCore } from '../../../support/core/test-core.ts'

const PUBLISH = command('PUBLISH', 'nobody', 'm')

/** A server on whose clock each reading is 1/8 ms after the one before, and a client. */
function timed(directives = {}) {
  const server = new TestCore({ 'tcp-turn-budget': '0', ...directives })
  const client = server.connect()
  server.scheduleOnEventLoop()
  let nowMs = 0
  vi.spyOn(server.clock, 'monotonicMs').mockImplementation(() => (nowMs += 1 / 8))
  const pipeline = (count: number, ...after: Buffer[]): string => {
    client.write(Buffer.concat([...Array<Buffer>(count).fill(PUBLISH), ...after]))
    return client.read()
  }
  const statistics = (name: string) => {
    const { calls = 0, microseconds, histogram = [] } = server.table.named(name) ?? {}
    return { calls, microseconds, counted: [...histogram].reduce((sum, one) => sum + one, 0) }
  }
  return { server, client, pipeline, statistics }
}

describe('Each command of a pipeline', () => {
  test('is counted and timed, also a message without subscribers', () => {
    const { pipeline, statistics } = timed()
    expect(pipeline(40)).toBe(':0\r\n'.repeat(40))
    expect(statistics('publish')).toEqual({ calls: 40, microseconds: 40 * 125, counted: 40 })
  })

  test('counts against the budget of its client', () => {
    const { client, pipeline } = timed()
    pipeline(40)
    expect(client.client.work).toBeGreaterThanOrEqual(40 * 125)
  })

  test('is in the statistics that the next command reads, and takes nothing of its time', () => {
    const { pipeline, statistics } = timed()
    expect(pipeline(5, command('INFO', 'commandstats'))).toContain('publish:calls=5,usec=625,')
    pipeline(5, command('PING'))
    expect(statistics('ping').microseconds).toBe(125)
  })

  test('is in the slow log if it was slow itself', () => {
    const { server, client, pipeline } = timed()
    vi.spyOn(server.broker, 'deliver').mockImplementation(({ key }) => {
      const readings = key === 'slow' ? 160 : 0
      for (let i = 0; i < readings; i++) server.clock.monotonicMs()
      return 0
    })
    pipeline(5, command('PUBLISH', 'slow', 'm'), PUBLISH)
    expect(client.send('SLOWLOG', 'GET')).toMatch(/^\*1\r\n.*:20125\r\n.*\r\nslow\r\n/s)
  })
})

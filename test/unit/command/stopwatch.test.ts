import { describe, expect, test, vi } from 'vitest'
import { command, TestCore } from '../../support/test-core.ts'

const PUBLISH = command('PUBLISH', 'nobody', 'm')

/** A server on whose clock each reading is 1/8 ms after the one before, and a client. */
function timed(directives = {}) {
  const server = new TestCore({ 'tcp-turn-budget': '0', ...directives })
  const client = server.connect()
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

describe('Messages that nobody hears', () => {
  test.each([
    [1, 125],
    [16, 125],
    [40, 375],
  ])('are timed in runs of 16, and each of %i is counted', (calls, microseconds) => {
    const { pipeline, statistics } = timed()
    expect(pipeline(calls)).toBe(':0\r\n'.repeat(calls))
    expect(statistics('publish')).toEqual({ calls, microseconds, counted: calls })
  })

  test('count against the budget of their client', () => {
    const { client, pipeline } = timed()
    pipeline(40)
    expect(client.client.work).toBeGreaterThanOrEqual(375)
  })

  test('are in the statistics that the next command reads, and take nothing of its time', () => {
    const { pipeline, statistics } = timed()
    expect(pipeline(5, command('INFO', 'commandstats'))).toContain('publish:calls=5,usec=125,')
    pipeline(5, command('PING'))
    expect(statistics('ping').microseconds).toBe(125)
  })

  test('leave the time of a slow message to that one', () => {
    const { server, client, pipeline, statistics } = timed()
    server.connect().send('SUBSCRIBE', 'heard')
    vi.spyOn(server.registry, 'publish').mockImplementation(() => {
      for (let i = 0; i < 160; i++) server.clock.monotonicMs()
      return 1
    })
    pipeline(5, command('PUBLISH', 'heard', 'm'), PUBLISH)
    expect(statistics('publish')).toEqual({ calls: 7, microseconds: 20_250, counted: 7 })
    expect(client.send('SLOWLOG', 'GET')).toMatch(/^\*1\r\n.*:20120\r\n.*\r\nheard\r\n/s)
  })

  test('are timed one by one where the slow log asks for fast commands', () => {
    const { client, pipeline } = timed({ 'slowlog-log-slower-than': '0' })
    pipeline(5)
    expect(client.send('SLOWLOG', 'LEN')).toBe(':5\r\n')
  })

  test('are timed one by one while patterns have to be tried, and reach a pattern that comes later', () => {
    const { server, pipeline, statistics } = timed()
    const subscriber = server.connect()
    subscriber.send('PSUBSCRIBE', 'other*')
    pipeline(5)
    expect(statistics('publish').microseconds).toBe(250)
    expect(server.registry.isUnheard('channel', 'nobody')).toBe(true)
    expect(server.registry.isUnheard('channel', 'new')).toBe(false)
    subscriber.send('PSUBSCRIBE', 'no*')
    expect(pipeline(2)).toBe(':1\r\n:1\r\n')
  })
})

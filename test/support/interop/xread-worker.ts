import { expect, onTestFinished } from 'vitest'
import { callerAt } from '../upstream/gateway-on.ts'
import { startServer } from '../server.ts'

/** One entry that a client library has parsed. */
export type Entry = readonly [channel: string, position: string, payload: string]

/**
 * Connects, calls the library's own XREAD for `room:1` with `COUNT 2` and `BLOCK`, and disconnects: each call is a restart of the worker.
 *
 * @returns The entries, null after a timeout, or the text of the error.
 */
export type Read = (
  port: number,
  position: string,
  blockMs: number,
) => Promise<readonly Entry[] | null | string>

/** Checks that a worker waits for messages, resumes from its stored position, and continues after the GAP of a server restart. */
export async function expectResumingWorker(read: Read): Promise<void> {
  const start = async () => {
    const server = await startServer({ issuer: false, directives: { history: 'room:*' } })
    onTestFinished(() => server.stop())
    const call = await callerAt(server)
    const at = (number: number): string => `${server.core.history.head.epoch}-${number}`
    const entry = (number: number, payload: string): Entry => ['room:1', at(number), payload]
    return { server, at, entry, publish: (payload: string) => call('PUBLISH', 'room:1', payload) }
  }
  const { server, at, entry, publish } = await start()
  expect(await read(server.port, '$', 1)).toBeNull()
  const waiting = read(server.port, at(0), 0)
  await expect.poll(() => server.core.clients.blocked.size).toBe(1)
  await publish('a')
  expect(await waiting).toEqual([entry(1, 'a')])
  for (const payload of ['b', 'c', 'd']) await publish(payload)
  expect(await read(server.port, at(1), 0)).toEqual([entry(2, 'b'), entry(3, 'c')])

  const next = await start()
  await next.publish('e')
  expect(await read(next.server.port, at(3), 0)).toBe(`GAP room:1 ${next.at(0)}`)
  expect(await read(next.server.port, next.at(0), 0)).toEqual([next.entry(1, 'e')])
}

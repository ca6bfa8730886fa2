import { setTimeout as sleep } from 'node:timers/promises'
import { ranMs } from '../test/chaos/soak/processor.ts'
import type { RawClient } from '../test/support/wire/resp-client.ts'

/**
 * Sends a PING each millisecond while something happens.
 *
 * @param pid Of the server. Its processor time from one answer to the next bounds a stall of its loop, also where it shares its core.
 * @returns How long that took, and the worst round trip, as text.
 */
export async function pingDuring(
  client: RawClient,
  work: () => Promise<unknown>,
  pid = process.pid,
): Promise<string> {
  const startMs = performance.now()
  let tookMs: number | undefined
  let worstMs = 0
  let stallMs = 0
  let lastRanMs = ranMs(pid)
  const isOver = (): boolean => tookMs !== undefined
  const ping = async (): Promise<void> => {
    while (!isOver()) {
      const sentMs = performance.now()
      await client.assertPong()
      // Part of the round trip: a server in this process may hold up the timer instead of the answer.
      await sleep(1)
      worstMs = Math.max(worstMs, performance.now() - sentMs - 1)
      const nowRanMs = ranMs(pid)
      stallMs = Math.max(stallMs, nowRanMs - lastRanMs)
      lastRanMs = nowRanMs
    }
  }
  await Promise.all([ping(), work().finally(() => (tookMs = performance.now() - startMs))])
  return `${tookMs?.toFixed(0)} ms, worst PING ${worstMs.toFixed(1)} ms, most processor time between two ${stallMs.toFixed(1)} ms`
}

import { setTimeout as sleep } from 'node:timers/promises'
import type { RawClient } from '../support/resp-client.ts'

/** Sends a PING each millisecond while something happens. @returns How long that took, and the worst round trip, as text. */
export async function pingDuring(client: RawClient, work: () => Promise<unknown>): Promise<string> {
  const startMs = performance.now()
  let tookMs: number | undefined
  let worstMs = 0
  const isOver = (): boolean => tookMs !== undefined
  const ping = async (): Promise<void> => {
    while (!isOver()) {
      const sentMs = performance.now()
      await client.assertPong()
      // Part of the round trip: a server in this process may hold up the timer instead of the answer.
      await sleep(1)
      worstMs = Math.max(worstMs, performance.now() - sentMs - 1)
    }
  }
  await Promise.all([ping(), work().finally(() => (tookMs = performance.now() - startMs))])
  return `${tookMs?.toFixed(0)} ms, worst PING ${worstMs.toFixed(1)} ms`
}

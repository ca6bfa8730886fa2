import type { Fleet } from './fleet.ts'
import { CHANNELS } from './names.ts'

const SKEW_MS = 120_000

/** Lifetimes of channel revocations, all shorter than the skew: one outlasts the fault, one is in effect for live sessions, one ends at once. */
const TTL_MS = { long: 60_000, live: 4_000, short: 1_000 } as const

/**
 * Two gateways restart with clocks that are 120 s fast and 120 s slow, and each takes revocations whose effect depends on time.
 * The clocks stay skewed during the faults that follow.
 */
export async function skewClocks(fleet: Fleet, isEmptied: boolean): Promise<void> {
  const [fast = 0, slow = 0, ...others] = fleet.dice.shuffled(fleet.all)
  const revokeChannel = (at: number, channel: string, ttlMs: number): Promise<void> =>
    fleet.command(at, { type: 'revoke-channel', channel, role: undefined, ttlMs })

  // The fast gateway reads this record from its disk before it knows the upstream's time.
  await revokeChannel(fast, fleet.unique('timed:'), TTL_MS.long)
  for (const at of others) fleet.skewClock(at, 0)
  fleet.skewClock(fast, SKEW_MS)
  fleet.skewClock(slow, -SKEW_MS)
  await fleet.stop([fast, slow])
  await fleet.startTogether([fast, slow])
  for (const at of [fast, slow]) {
    await fleet.command(at, { type: 'revoke-tokens', sub: fleet.unique('signed-out') })
    await revokeChannel(at, fleet.unique('timed:'), TTL_MS.long)
    await revokeChannel(at, fleet.unique('timed:'), TTL_MS.short)
    await revokeChannel(at, fleet.dice.pick(CHANNELS), TTL_MS.live)
  }
  if (!isEmptied) return

  await fleet.verify()
  await fleet.stopAllAndEmptyUpstream()
  // If every clock is fast, no gateway can restore a record that the others have dropped as expired.
  const isAllFast = fleet.dice.oneIn(2)
  for (const at of fleet.all) fleet.skewClock(at, at === fast && !isAllFast ? -SKEW_MS : SKEW_MS)
  await fleet.startTogether(fleet.dice.shuffled(fleet.all))
}

import type { DataLine } from '../../fleet/upstream/data-line.ts'
import { itemsOf, numbersOf, textOf } from '../../fleet/upstream/replies.ts'
import { scriptOf } from '../../fleet/upstream/script.ts'
import { Policy } from './policy.ts'
import { Reindexer } from './reindex.ts'
import { ALWAYS, SWEEP, SWEPT } from './scripts.ts'

/** A recorder sweeps every second. */
const ABANDONED_MS = 10_000

/** @returns Epoch, ms since a recorder was alive, the rules; or nothing if no channel is stored. */
const INSPECT = scriptOf(`${ALWAYS}
local beat, rules = unpack(call('HMGET', state, 'beat', 'rules'))
local idleMs = now - (beat or 0)
if not rules or idleMs >= ${ABANDONED_MS} and call('HLEN', index) == 0 then
  if rules then call('UNLINK', state .. ':floors') end
  return nil
end
return {live, idleMs, rules}
`)

/**
 * One step of expiring a history that no gateway records, as after the last rule was removed. The stored rules still apply.
 *
 * @returns 1 if work is left, or null if nothing is stored.
 */
export async function sweepAbandoned(line: DataLine, key: string): Promise<number | null> {
  const stored = await line.run(INSPECT, key, [])
  if (stored === null) return null
  const [epoch = 0, idleMs = 0] = numbersOf(stored)
  const policy = idleMs >= ABANDONED_MS && Policy.parse(textOf(itemsOf(stored)[2]))
  if (!policy) return 0
  // It cannot grow, so a lowered limit applies only if the upstream needs the room.
  const limits = line.budget.isNearlyFull
    ? policy.limitsWithin(line.budget.historyBytes(policy.maxMemory))
    : policy.limits
  const [, , swept] = numbersOf(await line.run(SWEEP, key, [`${epoch}`, ...limits, 'abandoned']))
  if (swept === SWEPT.outdated) {
    new Reindexer({
      run: (script, args, take) => void line.run(script, key, args).then(take),
    }).start(policy)
  }
  return Number(swept === SWEPT.more)
}

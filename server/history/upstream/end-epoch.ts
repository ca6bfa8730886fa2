import type { Clock } from '../../foundation/base/clock.ts'
import type { DataLink } from '../../fleet/upstream/data-link.ts'
import { scriptOf } from '../../fleet/upstream/script.ts'

const END_EPOCH = scriptOf(`#!lua flags=allow-oom
if redis.call('HGET', KEYS[1], 'epoch') then redis.call('HSET', KEYS[1], 'broken', 1) end
return 1
`)

const RETRY_MS = 1_000

/** Marks the epoch as broken, so that the recorders begin a new one and all followers get a gap. */
export function endEpoch(link: DataLink, clock: Clock): void {
  link.run(END_EPOCH, [], (reply) => {
    if (reply === undefined) clock.after(RETRY_MS, () => link.missed())
  })
}

import { randomInt } from 'node:crypto'
import type { Position } from '../../../shared/protocol/position.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { SavedId } from '../../fleet/broker/once/memory-ids.ts'
import { isCovered } from '../../foundation/config/warnings/glob-coverage.ts'
import { isSameLock, type LockStamp } from '../../foundation/storage/lock-stamp.ts'
import { HistoryLog } from '../log.ts'
import type { HistoryRules } from '../rules.ts'
import type { SavedChannel, SnapshotSink, Summary } from './format.ts'

/**
 * A restart continues at the age of the epoch times this. No server records that fast, so it passes every number of an earlier run,
 * even of one that a rolled-back disk has no trace of.
 */
const NUMBERS_PER_MS = 2_000

interface RestoreParts {
  readonly clock: Clock
  readonly rules: HistoryRules
  readonly maxBytes: number
  /** Of the run before this one, if `dir` has had one. */
  readonly previous: LockStamp | undefined
}

/** Builds the state that continues a snapshot under the current rules. */
export class Restore implements SnapshotSink {
  readonly head: Position
  readonly log: HistoryLog
  readonly ids: SavedId[] = []
  readonly shiftMs: number
  /** Set if something may have been published since the save. The messages are then kept under a new epoch. */
  readonly doubt: string | undefined
  readonly #rules: HistoryRules
  readonly #nowMs: number

  /** @throws If the snapshot is known to be outdated, since it may hold messages that were erased later. */
  constructor(summary: Summary, { clock, rules, maxBytes, previous }: RestoreParts) {
    if (previous && previous.number !== summary.lock.number)
      throw new Error('the file is outdated: the last server in this dir did not write it')
    const wallMs = Math.floor(clock.wallMs())
    this.#rules = rules
    this.#nowMs = clock.monotonicMs()
    this.shiftMs = this.#nowMs - summary.monotonicMs - Math.max(0, wallMs - summary.wallMs)
    this.doubt = doubtOf(summary, previous, wallMs)
    const { epoch, number } = summary.head
    this.head = {
      epoch: this.doubt === undefined ? epoch : epochAfter(epoch, wallMs),
      number: Math.max(number + 1, (wallMs - epoch) * NUMBERS_PER_MS),
    }
    this.log = new HistoryLog(clock, maxBytes)
    this.log.jumps = [...summary.jumps, { from: number, to: this.head.number }]
    for (const [index, rule] of rules.all.entries()) {
      const earlier = rules.all.slice(0, index).map(({ pattern }) => pattern)
      this.log.raiseFloor(rule, floorOf(rule.pattern, earlier, summary) ?? this.head.number)
    }
  }

  channel({ channel, floor: savedFloor, messages }: SavedChannel): void {
    const rule = this.#rules.match(channel)
    if (rule === undefined) return
    let floor = savedFloor
    const kept = messages.filter(({ number, payload, atMs }) => {
      const isKept = payload.length <= rule.bytes && atMs > this.#nowMs - rule.ageMs
      if (!isKept) floor = Math.max(floor, number)
      return isKept
    })
    const shown = kept.map((message) =>
      rule.hasSender || message.sender === undefined ? message : { ...message, sender: undefined },
    )
    this.log.prepend(channel, rule, floor, shown)
  }

  id(saved: SavedId): void {
    if (saved.endsMs > this.#nowMs) this.ids.push(saved)
  }
}

function doubtOf(
  summary: Summary,
  previous: LockStamp | undefined,
  wallMs: number,
): string | undefined {
  if (!previous || !isSameLock(summary.lock, previous)) return 'dir was copied or restored'
  return wallMs < summary.wallMs ? 'the clock is behind the time of the save' : undefined
}

/** Later epochs are larger. If the clock is behind, chance keeps two starts from the same file apart. */
function epochAfter(epoch: number, wallMs: number): number {
  return wallMs > epoch ? wallMs : epoch + randomInt(1, 1_000)
}

/**
 * The highest evicted number among the saved rules that may have held a rule's channels.
 *
 * @param earlier The globs that take precedence over it.
 * @returns Undefined if some of its channels were not recorded.
 */
function floorOf(
  pattern: string,
  earlier: readonly string[],
  { rules }: Summary,
): number | undefined {
  const same = rules.findIndex((saved) => saved.pattern === pattern)
  const last = same >= 0 ? same : rules.findIndex((saved) => isCovered(pattern, [saved.pattern]))
  if (last < 0) return undefined
  const holders = rules.slice(0, last + 1).filter((saved) => !earlier.includes(saved.pattern))
  return Math.max(0, ...holders.map(({ floor }) => floor))
}

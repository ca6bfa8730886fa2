import { EVENT_PREFIX } from '../../shared/protocol/event-channels.ts'
import { compileGlob } from '../../shared/base/glob.ts'
import type { HistoryRule } from '../foundation/config/history-rules.ts'
import { RuleShare, Share, Slot } from './share.ts'
import type { Tail } from './tail.ts'

/** The length of the literal text that a rule's glob begins with. */
export function headLengthOf({ pattern }: HistoryRule): number {
  return compileGlob(pattern).literalHead.length
}

/**
 * The prefix that a channel shares with the others of one pattern grant: `user:ann:` for `user:ann:7`. It ends at the first colon after
 * both the first segment and the rule's literal head. An event counts under the prefix of its room. `prefixOf` in upstream/shares.ts is
 * the same in Lua.
 */
export function prefixOf(channel: string, headLength: number): string | undefined {
  const start = channel.startsWith(EVENT_PREFIX) ? channel.indexOf(':', EVENT_PREFIX.length) + 1 : 0
  const end = channel.indexOf(':', Math.max(headLength, channel.indexOf(':', start) + 1))
  return end < 0 ? undefined : channel.slice(start, end + 1)
}

/** Tracks the memory of each rule and prefix, so that a flood of channels evicts its own history instead of everyone's. */
export class Shares {
  readonly #rules = new Map<HistoryRule, RuleShare<Tail>>()

  /** The least recently written channel of the largest rule, or of a prefix that holds more than half of that rule. */
  get nextToEvict(): Tail | undefined {
    let rule: RuleShare<Tail> | undefined
    for (const one of this.#rules.values())
      if (one.memoryBytes > (rule?.memoryBytes ?? 0)) rule = one
    const isDominated = rule?.largest && 2 * rule.largest.memoryBytes > rule.memoryBytes
    return (isDominated ? rule?.largest : rule)?.oldest?.tail
  }

  /** Adds a tail, or makes it the last to be evicted. */
  written(tail: Tail): void {
    if (tail.ruleSlot) {
      tail.ruleSlot.moveToEnd()
      tail.prefixSlot?.moveToEnd()
      return
    }
    const rule = this.#rules.get(tail.rule) ?? new RuleShare<Tail>(headLengthOf(tail.rule))
    this.#rules.set(tail.rule, rule)
    tail.ruleSlot = new Slot(tail, rule)
    const prefix = prefixOf(tail.channel, rule.headLength)
    if (prefix === undefined) return
    const share = rule.prefixes.get(prefix) ?? new Share<Tail>()
    rule.prefixes.set(prefix, share)
    tail.prefixSlot = new Slot(tail, share)
  }

  /** Adds or subtracts a tail's memory. */
  count({ ruleSlot, prefixSlot, memoryBytes }: Tail, sign: 1 | -1): void {
    if (ruleSlot === undefined) return
    const rule = ruleSlot.share
    rule.memoryBytes += sign * memoryBytes
    if (prefixSlot === undefined) return
    const { share } = prefixSlot
    share.memoryBytes += sign * memoryBytes
    if (share.memoryBytes > (rule.largest?.memoryBytes ?? 0)) rule.largest = share
  }

  /** Removes a tail whose memory has been subtracted. */
  delete({ channel, ruleSlot, prefixSlot }: Tail): void {
    ruleSlot?.unlink()
    prefixSlot?.unlink()
    if (ruleSlot === undefined || prefixSlot === undefined || prefixSlot.share.oldest) return
    const { prefixes, headLength } = ruleSlot.share
    prefixes.delete(prefixOf(channel, headLength) ?? '')
  }
}

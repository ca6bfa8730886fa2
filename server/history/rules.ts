import { fromByteString } from '../foundation/base/byte-string.ts'
import type { PeerLog } from '../foundation/base/log.ts'
import { compileGlob, type Glob } from '../../shared/base/glob.ts'
import { keptSecondsOf, shown } from '../foundation/base/log.ts'
import { readHistoryRule, type HistoryRule } from '../foundation/config/history-rules.ts'
import type { Settings } from '../foundation/config/settings.ts'
import type { ErrorLine } from '../core/resp/reply-writer.ts'

/** The error for a channel (byte string) that no rule matches. */
export function noRuleError(channel: string): ErrorLine {
  return `NOHISTORY no history rule matches '${shown(channel)}'`
}

/** The `history` rules, in the order of the configuration. */
export class HistoryRules {
  readonly all: readonly HistoryRule[]
  readonly #globs: readonly (readonly [Glob, HistoryRule])[]

  constructor(rules: readonly HistoryRule[]) {
    this.all = rules
    this.#globs = rules.map((rule) => [compileGlob(rule.pattern), rule])
  }

  /** The directive has been validated, so every line is a rule. */
  static of(settings: Settings): HistoryRules {
    const rules = settings.lines('history').map(readHistoryRule)
    return new HistoryRules(rules.filter((rule) => typeof rule !== 'string'))
  }

  /** The first rule that matches a channel (byte string). */
  match(channel: string): HistoryRule | undefined {
    for (const [glob, rule] of this.#globs) if (glob.matches(channel)) return rule
    return undefined
  }

  /** The index by which the upstream's scripts know a rule. Without a rule it lies past the last one, where nothing is kept. */
  indexOf(rule: HistoryRule | undefined): number {
    return rule ? this.all.indexOf(rule) : this.all.length
  }
}

/** Logs a message that exceeds its rule's `bytes`. Its publisher gets no error, because plain subscribers receive it. */
export function logTooLarge(log: PeerLog, rule: HistoryRule, payloadBytes: number): void {
  log.write('tooLargeForHistory', () => ({
    directive: 'history',
    rule: fromByteString(rule.pattern),
    limit: rule.bytes,
    payloadBytes,
  }))
}

/** Logs a channel that was evicted for memory, unless its messages had expired. @param idleMs The age of its newest message. */
export function logEvicted(log: PeerLog, rule: HistoryRule, idleMs: number): void {
  if (idleMs >= rule.ageMs) return
  log.warnOfLoss('history', () => ({
    rule: fromByteString(rule.pattern),
    keptSeconds: keptSecondsOf(idleMs),
    ageSeconds: rule.ageMs / 1000,
  }))
}

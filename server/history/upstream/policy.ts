import { createHash } from 'node:crypto'
import { compileGlob, escapeGlob } from '../../../shared/base/glob.ts'
import { readHistoryRule } from '../../foundation/config/history-rules.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { HistoryRules } from '../rules.ts'
import { headLengthOf } from '../shares.ts'

/** The rules and the memory limit of a namespace. All gateways use the policy that is stored in the upstream, so that they number alike. */
export class Policy {
  /** The stored form, a byte string. */
  readonly text: string
  readonly rules: HistoryRules
  readonly maxMemory: number
  /** Digest of the globs, which decide what gets a number. */
  readonly globs: string
  /** The limits as the scripts take them. */
  readonly limits: readonly string[]

  private constructor(text: string, rules: HistoryRules, maxMemory: number) {
    this.text = text
    this.rules = rules
    this.maxMemory = maxMemory
    const globs = JSON.stringify(rules.all.map(({ pattern }) => pattern))
    this.globs = createHash('sha1').update(globs).digest('hex')
    const limits = rules.all.flatMap((rule) => [
      rule.count,
      rule.bytes,
      rule.ageMs,
      headLengthOf(rule),
    ])
    this.limits = [maxMemory, rules.all.length, ...limits].map(String)
  }

  static of(settings: Settings): Policy {
    const maxMemory = settings.memory('history-max-memory')
    const text = JSON.stringify({ maxMemory, rules: settings.lines('history') })
    return new Policy(text, HistoryRules.of(settings), maxMemory)
  }

  /** @returns Undefined if this version cannot read it. */
  static parse(text: string): Policy | undefined {
    try {
      const stored = JSON.parse(text) as { maxMemory: number; rules: string[][] }
      const rules = stored.rules.map(readHistoryRule).filter((rule) => typeof rule !== 'string')
      const isWhole = rules.length === stored.rules.length && stored.maxMemory > 0
      return isWhole ? new Policy(text, new HistoryRules(rules), stored.maxMemory) : undefined
    } catch {
      return undefined
    }
  }

  /** {@link limits} with another memory limit. @param trims Evicts single messages instead of whole channels. */
  limitsWithin(maxMemory: number, trims = false): string[] {
    return this.limits.with(0, `${maxMemory}${trims ? ' trim' : ''}`)
  }

  /** Patterns that cover all rules. None overlaps another, so a recorder hears each message once. */
  get patterns(): string[] {
    const heads = [
      ...new Set(this.rules.all.map(({ pattern }) => compileGlob(pattern).literalHead)),
    ]
    return heads
      .filter((head) => !heads.some((other) => other !== head && head.startsWith(other)))
      .map((head) => `${escapeGlob(head)}*`)
  }
}

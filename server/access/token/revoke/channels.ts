import { EVENT_PREFIX } from '../../../../shared/protocol/event-channels.ts'
import type { StepMeter } from '../../../../shared/base/glob-automaton.ts'
import { compileGlob, type Glob } from '../../../../shared/base/glob.ts'
import type { Selector, Selectors } from '../../acl/user.ts'
import { GlobIndex } from '../../../foundation/base/glob-index.ts'
import { SortedList } from '../../../foundation/base/sorted-list.ts'
import type { Overlay } from '../../../core/pubsub/subscriber.ts'
import { isDenied, type CompiledGrant } from '../grant/grants.ts'
import { isInScope, type Revocation } from './revocation.ts'
import type { SubjectIndex } from './subjects.ts'

type Direction = 'subscribe' | 'publish'

type Test = (record: Revocation) => boolean

const ALL_CHANNELS = [compileGlob('*')]

/** The records for each glob that a search first visits by name, and then by cutoff. It doubles until one of the two ways has ended. */
const FIRST_VISITS = 8

/** Reports whether a target is more than a plain name. Most are plain, and compiling them would waste time and memory. */
export function isPattern(target: string): boolean {
  return /[*?[\\]/.test(target)
}

/** The channels of a selector. */
export function globsOf({ allChannels, channels }: Selector): readonly Glob[] {
  return allChannels ? ALL_CHANNELS : channels.map(({ glob }) => glob)
}

/** The revocations of channels in force, and which channels each session loses by them. */
export class RevokedChannels {
  readonly #byTarget = new GlobIndex<Revocation>(true)
  readonly #byCutoff = new SortedList<Revocation>(byCutoff, cutoffOf)
  /** Every removal from a room adds one of these, so they are kept apart and cost other subjects nothing. */
  readonly #bySubject: SubjectIndex
  /** The compiled targets of the records that have a pattern. */
  readonly #globs = new Map<Revocation, Glob>()

  /** @param bySubject The caller maintains it. */
  constructor(bySubject: SubjectIndex) {
    this.#bySubject = bySubject
  }

  add(record: Revocation): void {
    if (isPattern(record.target)) this.#globs.set(record, compileGlob(record.target))
    if (record.scope?.kind === 'sub') return
    this.#byTarget.add(this.#globOf(record), record)
    this.#byCutoff.add(record)
  }

  delete(record: Revocation): void {
    if (record.scope?.kind !== 'sub') {
      this.#byTarget.delete(this.#globOf(record), record)
      this.#byCutoff.delete(record)
    }
    this.#globs.delete(record)
  }

  /** The revocation that takes a channel away from a session in one direction, if there is one. */
  find(grant: CompiledGrant, channel: string, direction: Direction): Revocation | undefined {
    const takes: Test = (record) => applies(record, grant, direction) && this.#has(record, channel)
    for (const record of this.#bySubject.of(grant.sub)) if (takes(record)) return record
    return this.#byTarget.find({ literalHead: channel, isLiteral: true }, takes)
  }

  /** Reports whether a message that comes by `pattern` may be on a channel that a session has lost. */
  mayReach(grant: CompiledGrant, pattern: Glob, meter: StepMeter): boolean {
    const reaches: Test = (record) =>
      applies(record, grant, 'subscribe') && pattern.mayOverlap(this.#globOf(record), meter)
    for (const record of this.#bySubject.of(grant.sub)) if (reaches(record)) return true
    return this.some(() => [pattern], [grant.issuedAtMs, Infinity], reaches)
  }

  /**
   * Reports whether a record that names no subject passes a test. The test gets at least the records that overlap one of the globs
   * and have their cutoff in the range, some of them twice.
   *
   * A broad pattern overlaps many records, and an old token precedes many cutoffs. The cost follows the smaller of those numbers.
   */
  some(
    globsToSearch: () => readonly Glob[],
    [fromMs, toMs]: readonly [fromMs: number, toMs: number],
    test: Test,
  ): boolean {
    const isFromStart: Test = (record) => cutoffOf(record) >= fromMs
    const [first] = this.#byCutoff.from(isFromStart)
    if (!first || cutoffOf(first) > toMs) return false
    const globs = globsToSearch()
    const passes: Test = (record) => isFromStart(record) && cutoffOf(record) <= toMs && test(record)
    for (let visits = FIRST_VISITS; ; visits *= 2) {
      let left = visits * globs.length
      const passesOrStops: Test = (record) => --left < 0 || passes(record)
      const isFound = globs.some((glob) => this.#byTarget.find(glob, passesOrStops))
      if (left >= 0) return isFound
      left = visits
      for (const record of this.#byCutoff.from(isFromStart)) {
        if (cutoffOf(record) > toMs || --left < 0) break
        if (test(record)) return true
      }
      if (left >= 0) return false
    }
  }

  /** As a glob, `*` does not match the empty channel. As a target, it means every channel. */
  #has(record: Revocation, channel: string): boolean {
    const { target } = record
    return target === '*' || (this.#globs.get(record)?.matches(channel) ?? target === channel)
  }

  #globOf(record: Revocation): Glob {
    return this.#globs.get(record) ?? compileGlob(record.target)
  }
}

/** Without BEFORE, a revocation covers tokens of any time. */
function cutoffOf({ beforeMs = Number.MAX_SAFE_INTEGER }: Revocation): number {
  return beforeMs
}

/** Sorts the earliest cutoff first. */
export function byCutoff(one: Revocation, other: Revocation): number {
  return cutoffOf(one) - cutoffOf(other) || one.id - other.id
}

function applies(record: Revocation, grant: CompiledGrant, direction: Direction): boolean {
  if (record.kind !== 'channel') return false
  return (record.only === undefined || record.only === direction) && isInScope(record, grant)
}

const EVENT_CHANNELS = compileGlob(`${EVENT_PREFIX}*`)

/**
 * The channels that are taken away from one token session: by the claim `deny`, by revocations, and the event channels. Those are hidden
 * without `notify-events` too, because any gateway on the same upstream may publish there, and history may hold earlier events.
 */
export class TokenOverlay implements Overlay {
  readonly #grant: CompiledGrant
  readonly #revoked: RevokedChannels

  /** @param grant The grant of its login; roles and ceilings play no part. */
  constructor(grant: CompiledGrant, revoked: RevokedChannels) {
    this.#grant = grant
    this.#revoked = revoked
  }

  mayReceive(channel: string): boolean {
    return !this.#isDenied(channel) && !this.#revoked.find(this.#grant, channel, 'subscribe')
  }

  mayPublish(channel: string): boolean {
    return !this.#isDenied(channel) && !this.#revoked.find(this.#grant, channel, 'publish')
  }

  mayDeny(pattern: Glob): boolean {
    const meter = { steps: 0 }
    if (EVENT_CHANNELS.mayOverlap(pattern, meter)) return true
    if (this.#grant.deny.some(({ glob }) => glob.mayOverlap(pattern, meter))) return true
    return this.#revoked.mayReach(this.#grant, pattern, meter)
  }

  #isDenied(channel: string): boolean {
    if (channel.startsWith(EVENT_PREFIX)) return true
    return this.#grant.deny.length > 0 && isDenied(this.#grant, channel)
  }
}

/**
 * Returns a function that reports whether selectors allow a channel that the target of a revocation matches. Sessions share
 * selectors, so that each list is looked at once.
 */
export function reachOf(target: string): (selectors: Selectors) => boolean {
  const glob = compileGlob(target)
  const meter = { steps: 0 }
  const known = new Map<Selectors, boolean>()
  return (selectors) => {
    let reaches = known.get(selectors)
    if (reaches === undefined) {
      reaches = selectors.some(
        (one) => one.allChannels || one.channels.some((rule) => rule.glob.mayOverlap(glob, meter)),
      )
      known.set(selectors, reaches)
    }
    return reaches
  }
}

/** Returns a function that reports whether the target of a revocation matches a channel. */
export function targetTest(target: string): (channel: string) => boolean {
  if (target === '*') return () => true
  const glob = compileGlob(target)
  return (channel) => glob.matches(channel)
}

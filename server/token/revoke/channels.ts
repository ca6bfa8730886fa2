import { EVENT_PREFIX } from '../../../shared/protocol/event-channels.ts'
import type { StepMeter } from '../../../shared/base/glob-automaton.ts'
import { compileGlob, type Glob } from '../../../shared/base/glob.ts'
import type { Selectors } from '../../acl/user.ts'
import { PatternIndex, type PatternEntry } from '../../pubsub/pattern-index.ts'
import type { Overlay } from '../../pubsub/subscriber.ts'
import { isDenied, type CompiledGrant } from '../grant/grants.ts'
import { isInScope, type Revocation } from './revocation.ts'
import type { SubjectIndex } from './subjects.ts'

type Direction = 'subscribe' | 'publish'

/** The one channel that the glob `*` does not match, though as a target it means every channel. */
const EMPTY = ''

/** Reports whether a target is more than a plain name. Most are plain, and compiling them would waste time and memory. */
export function isPattern(target: string): boolean {
  return /[*?[\\]/.test(target)
}

/** The revocations of channels in force, and which channels each session loses by them. */
export class RevokedChannels {
  readonly #index = new PatternIndex()
  readonly #byTarget = new Map<string, { readonly entry: PatternEntry; records: Revocation[] }>()
  /** Every removal from a room adds one of these, so they are kept apart and cost other subjects nothing. */
  readonly #bySubject: SubjectIndex
  /** The compiled targets of those that have a pattern. */
  readonly #globs = new Map<Revocation, Glob>()

  /** @param bySubject The caller maintains it. */
  constructor(bySubject: SubjectIndex) {
    this.#bySubject = bySubject
  }

  add(record: Revocation): void {
    if (record.scope?.kind === 'sub') {
      if (isPattern(record.target)) this.#globs.set(record, compileGlob(record.target))
      return
    }
    const known = this.#byTarget.get(record.target)
    if (known) known.records.push(record)
    else {
      this.#byTarget.set(record.target, {
        entry: this.#index.add(record.target),
        records: [record],
      })
    }
  }

  delete(record: Revocation): void {
    if (record.scope?.kind === 'sub') {
      this.#globs.delete(record)
      return
    }
    const known = this.#byTarget.get(record.target)
    if (!known) return
    known.records = known.records.filter(({ id }) => id !== record.id)
    if (known.records.length > 0) return
    this.#byTarget.delete(record.target)
    this.#index.delete(known.entry)
  }

  /** The revocation that takes a channel away from a session in one direction, if there is one. */
  find(grant: CompiledGrant, channel: string, direction: Direction): Revocation | undefined {
    for (const record of this.#bySubject.of(grant.sub)) {
      if (!applies(record, grant, direction)) continue
      const { target } = record
      if (target === '*' || (this.#globs.get(record)?.matches(channel) ?? target === channel))
        return record
    }
    if (this.#byTarget.size === 0) return undefined
    for (const { name } of this.#index.matching(channel)) {
      const found = this.#among(name, grant, direction)
      if (found) return found
    }
    return channel === EMPTY ? this.#among('*', grant, direction) : undefined
  }

  /** Reports whether a message that comes by `pattern` may be on a channel that a session has lost. */
  mayReach(grant: CompiledGrant, pattern: Glob, meter: StepMeter): boolean {
    for (const record of this.#bySubject.of(grant.sub)) {
      if (!applies(record, grant, 'subscribe')) continue
      if (pattern.mayOverlap(this.#globs.get(record) ?? compileGlob(record.target), meter))
        return true
    }
    for (const [target, { entry }] of this.#byTarget) {
      if (!this.#among(target, grant, 'subscribe')) continue
      if (pattern.mayOverlap(entry.glob, meter)) return true
    }
    return false
  }

  #among(target: string, grant: CompiledGrant, direction: Direction): Revocation | undefined {
    return this.#byTarget.get(target)?.records.find((record) => applies(record, grant, direction))
  }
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

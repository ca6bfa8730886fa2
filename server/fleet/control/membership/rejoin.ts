import type { Clock } from '../../../foundation/base/clock.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { LocalState } from '../journal.ts'
import type { Heartbeat, SeenNode } from '../store.ts'

const EPOCH_KEY = 'peers-epoch'
const NAMES_KEY = 'peers'

interface RejoinParts {
  readonly clock: Clock
  readonly log: Logger
  readonly settings: Settings
  readonly state: LocalState
  /** The id of this gateway. */
  readonly id: string
}

interface Wait {
  /** Monotonic. */
  readonly endsMs: number
  /** Lease ends by gateway id, as a promoted replica had them. Such a record is outdated until its gateway renews it. */
  readonly outdated: ReadonlyMap<string, number>
  /** Log positions that this gateway has reached during the wait. A peer at one of them has restored what it knew. */
  readonly positions: Set<string>
  missing: readonly string[]
}

/**
 * Holds back a gateway that may have missed changes which the upstream then lost. Only its peers still have those, so its lease is not
 * renewed until each peer it knew has synced with the upstream, or until `upstream-rejoin-wait` is over.
 *
 * Peers are remembered by name, because ids change at every start.
 */
export class Rejoin {
  readonly #parts: RejoinParts
  #wait: Wait | undefined
  #wasDisconnected = true
  #isOtherNode = false

  constructor(parts: RejoinParts) {
    this.#parts = parts
  }

  /** For `/readyz`. */
  get problem(): string | undefined {
    if (this.#wait === undefined) return undefined
    const seconds = Math.ceil((this.#wait.endsMs - this.#parts.clock.monotonicMs()) / 1_000)
    return (
      `upstream-rejoin-wait: the upstream may have lost revocations; waiting for ${this.#wait.missing.join(', ')} ` +
      `to restore them, for at most ${Math.max(0, seconds)} s`
    )
  }

  /** This gateway has stopped receiving log entries. */
  disconnected(): void {
    this.#wasDisconnected = true
  }

  /** The namespace is on another upstream node, for example after a failover. */
  nodeChanged(): void {
    this.#isOtherNode = true
  }

  /** This gateway has applied the log up to this entry. */
  moved(position: string): void {
    this.#wait?.positions.add(position)
  }

  /**
   * Reports whether this heartbeat may renew the lease.
   *
   * @param isReplaced Reports whether a record is a crashed run of a gateway that is running again. Waiting for it would be in vain.
   */
  allows(
    beat: Heartbeat,
    gateway: { isFenced: boolean; isCurrent: boolean },
    isReplaced: (id: string) => boolean,
  ): boolean {
    const peers = beat.nodes.filter(
      ({ record, leaseLeftMs }) => record.id !== this.#parts.id && leaseLeftMs > 0,
    )
    this.#wait ??= this.#begin(beat, peers, gateway.isFenced)
    this.#isOtherNode = false
    if (this.#wait !== undefined && !this.#isOver(this.#wait, beat, peers)) return false
    this.#wait = undefined
    if (gateway.isCurrent) this.#wasDisconnected = false
    const names = peers
      .flatMap(({ record }) => (isReplaced(record.id) ? [] : record.name))
      .toSorted()
    void this.#parts.state.set(
      new Map([
        [EPOCH_KEY, beat.epoch],
        [NAMES_KEY, JSON.stringify(names)],
      ]),
    )
    return true
  }

  #begin(beat: Heartbeat, peers: readonly SeenNode[], isFenced: boolean): Wait | undefined {
    const { clock, settings, state } = this.#parts
    if (settings.choice('upstream-control-loss') === 'open') return undefined
    const isRecreated = (state.get(EPOCH_KEY) ?? beat.epoch) !== beat.epoch
    const mayHaveMissed = isRecreated
      ? isFenced || this.#wasDisconnected
      : isFenced && this.#isOtherNode
    if (!mayHaveMissed) return undefined
    const inherited = isRecreated ? [] : peers
    return {
      endsMs: clock.monotonicMs() + settings.seconds('upstream-rejoin-wait') * 1_000,
      outdated: new Map(inherited.map((peer) => [peer.record.id, leaseEndOf(peer, beat)])),
      positions: new Set(),
      missing: [],
    }
  }

  #isOver(wait: Wait, beat: Heartbeat, peers: readonly SeenNode[]): boolean {
    const { clock, log, state } = this.#parts
    // Two gateways may have the same name, so each peer accounts for one entry.
    const missing = JSON.parse(state.get(NAMES_KEY) ?? '[]') as string[]
    for (const peer of peers) {
      const { id, name, applied } = peer.record
      const isSynced = applied === beat.last || wait.positions.has(applied)
      const isRenewed = wait.outdated.get(id) !== leaseEndOf(peer, beat)
      if (isSynced && isRenewed && missing.includes(name)) missing.splice(missing.indexOf(name), 1)
    }
    wait.missing = missing
    if (missing.length === 0) return true
    if (clock.monotonicMs() < wait.endsMs) return false
    log.warn(
      { nodes: missing, directives: ['upstream-rejoin-wait'] },
      'gateways did not return within upstream-rejoin-wait: changes stored only on them are missing until they rejoin',
    )
    return true
  }
}

function leaseEndOf({ leaseLeftMs }: SeenNode, { timeMs }: Heartbeat): number {
  return timeMs + leaseLeftMs
}

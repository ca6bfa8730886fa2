import { isError, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Timer } from '../../../foundation/base/clock.ts'
import { textOf, isTransient } from '../../upstream/replies.ts'
import { onAnswer } from '../../upstream/reply-queue.ts'
import type { NodeConnections, NodeHost } from './node-host.ts'
import { ROLE_PROBE } from './role-probes.ts'
import { Source } from './source.ts'

/** A beacon is sent so often, in ms; without one for {@link SILENT_MS} a link is cut. */
const BEACON_MS = 1_000
const SILENT_MS = 3_000

/**
 * Checks that a node delivers, and that it is still the master. Each second a numbered liveness probe (a beacon) goes out on the command
 * link and comes back on the subscriber link. It proves that both end at one node, and that everything published before it has arrived.
 */
export class Liveness {
  /** The channel of the beacons. */
  readonly source: Source
  /** The node rejects the subscription to that channel. */
  isRejected = false
  readonly #host: NodeHost
  readonly #node: NodeConnections
  readonly #timer: Timer
  #beacon = 0
  /** The last beacon that came on this subscriber link; undefined before the first. */
  #lastBeacon: number | undefined
  #beaconMs = 0
  #lastSentMs = 0
  #roundTripMs = 0
  /** Since when nothing is taken from the subscriber link; monotonic milliseconds. */
  #pausedMs: number | undefined
  /** So long it was paused since something was heard: that is no silence. */
  #pauseMs = 0
  /** When each beacon that has not come was sent; monotonic milliseconds. */
  readonly #sentMs = new Map<number, number>()
  /**
   * Everything that was published before this moment, in monotonic milliseconds, has come if it was to come: it is when the newest
   * beacon that has come was sent. The time at which bytes are read proves nothing: they may have waited anywhere.
   */
  #provenMs = 0
  #upMs = 0
  #askedMs: number | undefined
  #isBeaconDue = false
  /** The first beacon of this command link. */
  #firstBeacon = 1
  /** Beacons that the node has refused: they will not come back. */
  readonly #refusedBeacons = new Set<number>()
  /** Monotonic milliseconds at which the node was asked when it last said that it is the master. */
  #masterMs = 0
  #roleProbe = ROLE_PROBE

  constructor(host: NodeHost, node: NodeConnections, channel: string) {
    this.#host = host
    this.#node = node
    this.source = new Source('channel', channel)
    this.source.isOccupied = true
    this.#timer = host.clock.every(BEACON_MS, () => this.#tick())
  }

  get nextBeacon(): number {
    return this.#beacon + 1
  }

  /** See {@link NodeHost.subscriberDown}. */
  get provenMs(): number {
    return this.#provenMs
  }

  /** As {@link provenMs}, if the node turns out to be a replica: that goes on sending what is published to it, and to it alone. */
  get provenAsMasterMs(): number {
    return Math.min(this.#provenMs, this.#masterMs)
  }

  /** The age of the oldest beacon that is on its way; 0 without one. */
  get pendingMs(): number {
    if (!this.#node.command.isUp || !this.#node.subscriber.connection.isUp) return 0
    for (const sentMs of this.#sentMs.values()) return this.#host.clock.monotonicMs() - sentMs
    return 0
  }

  /** How long a message takes from the node until it is read. */
  get lagMs(): number {
    return this.#node.subscriber.connection.isUp ? Math.max(this.#roundTripMs, this.pendingMs) : 0
  }

  get problem(): string | undefined {
    const { command, subscriber, rejections } = this.#node
    if (!subscriber.connection.isUp || !command.isUp) return undefined
    if (this.#lastBeacon === undefined) return 'upstream: waiting for the first liveness probe'
    if (this.#silentMs() <= SILENT_MS - BEACON_MS) return undefined
    return `upstream: ${rejections.address} has stopped sending data`
  }

  stop(): void {
    this.#timer.cancel()
  }

  subscriberUp(): void {
    this.#lastBeacon = undefined
    this.isRejected = false
    this.#heard(this.#host.clock.monotonicMs())
    this.#provenMs = this.#upMs
    this.#sentMs.clear()
  }

  commandUp(): void {
    this.#askedMs = undefined
    this.#roleProbe = ROLE_PROBE
    // Beacons that went out on the link before may have been lost with it.
    this.#lastBeacon = undefined
    this.#firstBeacon = this.#beacon + 1
    this.#refusedBeacons.clear()
    this.#sentMs.clear()
    this.#heard(this.#host.clock.monotonicMs())
    this.#masterMs = this.#upMs
    this.beaconSoon()
  }

  /** Takes no message until {@link resume}. */
  pause(): void {
    this.#pausedMs ??= this.#host.clock.monotonicMs()
    this.#node.subscriber.connection.pause()
  }

  resume(): void {
    this.#pauseMs += this.#pausingMs(this.#heardMs)
    this.#pausedMs = undefined
    this.#node.subscriber.connection.resume()
  }

  /** Sends a beacon if the last one is at least so old. */
  probeEvery(intervalMs: number): void {
    if (this.#host.clock.monotonicMs() - this.#lastSentMs >= intervalMs) this.beaconSoon()
  }

  beaconSoon(): void {
    if (this.#isBeaconDue) return
    this.#isBeaconDue = true
    this.#host.links.atEndOfTurn(() => {
      this.#isBeaconDue = false
      this.#sendBeacon()
    })
  }

  /** @returns True if everything that was published before the beacon has arrived. */
  beaconCame(number: number): boolean {
    const { clock, traffic, links } = this.#host
    // What the command link before has sent may come late, or never.
    if (number < this.#firstBeacon) return false
    if (this.#lastBeacon !== undefined && this.#isHole(this.#lastBeacon + 1, number)) {
      links.log.warn(
        { expected: this.#lastBeacon + 1, number },
        'upstream: liveness probes were lost',
      )
      this.#node.subscriber.connection.disconnect(
        'silent',
        `upstream: ${this.#node.rejections.address} dropped messages`,
      )
      return false
    }
    this.#lastBeacon = number
    this.#beaconMs = clock.monotonicMs()
    this.#pauseMs = 0
    const sentMs = this.#sentMs.get(number)
    if (sentMs !== undefined) {
      this.#provenMs = sentMs
      this.#roundTripMs = this.#beaconMs - sentMs
      traffic.beaconSeconds = this.#roundTripMs / 1_000
      for (const sent of this.#sentMs.keys()) if (sent <= number) this.#sentMs.delete(sent)
    }
    return true
  }

  /** Milliseconds for which it has been paused now, from a moment on. */
  #pausingMs(fromMs: number): number {
    if (this.#pausedMs === undefined) return 0
    return this.#host.clock.monotonicMs() - Math.max(this.#pausedMs, fromMs)
  }

  /** When something proved that messages come, or was the reason why nothing has to. */
  get #heardMs(): number {
    return Math.max(this.#lastBeacon === undefined ? 0 : this.#beaconMs, this.#upMs)
  }

  /** Milliseconds since {@link #heardMs}, pauses left out. */
  #silentMs(): number {
    const heardMs = this.#heardMs
    return this.#host.clock.monotonicMs() - heardMs - this.#pauseMs - this.#pausingMs(heardMs)
  }

  #heard(nowMs: number): void {
    this.#upMs = nowMs
    this.#pauseMs = 0
  }

  /** Sends a beacon. Publishes before it in the stream are settled when it comes. */
  #sendBeacon(): void {
    if (!this.#node.command.isUp || !this.#node.subscriber.connection.isUp) return
    const { clock } = this.#host
    this.#beacon++
    this.#lastSentMs = clock.monotonicMs()
    // Without the subscription it may never come back.
    if (this.source.state === 'in') this.#sentMs.set(this.#beacon, this.#lastSentMs)
    const number = this.#beacon
    const reply = onAnswer((value) => {
      this.#node.rejections.note('beacon', value)
      if (!isError(value)) return
      this.#refusedBeacons.add(number)
      this.#sentMs.delete(number)
    })
    this.#node.command.ask(reply, ['PUBLISH', this.source.name, String(number)])
  }

  /** Reports whether a beacon of this range should have come; those that were refused are forgotten. */
  #isHole(from: number, to: number): boolean {
    let isHole = false
    for (let number = from; number < to; number++) {
      if (!this.#refusedBeacons.delete(number)) isHole = true
    }
    return isHole
  }

  #tick(): void {
    const nowMs = this.#host.clock.monotonicMs()
    const { command, subscriber } = this.#node
    if (command.isUp && this.#askedMs === undefined) {
      this.#askedMs = nowMs
      this.#askRole()
      if (this.#host.isCluster)
        command.ask(
          onAnswer((value) => this.#clusterInfo(value)),
          ['CLUSTER', 'INFO'],
        )
    }
    if (!command.isUp || !subscriber.connection.isUp) return
    if (this.#node.rejections.has('beacon') || this.isRejected) {
      // A beacon that is not allowed proves nothing when it does not come. It is tried again until it is.
      this.#heard(nowMs)
      if (this.source.state === 'out') this.#node.subscriber.update(this.source)
    }
    // Without names a link has nothing to lose: the control plane may read for long before it admits any.
    const hasNames = this.#host.control?.allows(subscriber) !== false
    if (hasNames && this.#pausingMs(subscriber.connection.state.sinceMs) > SILENT_MS) {
      subscriber.connection.disconnect(
        'silent',
        'upstream: messages timed out waiting for the control plane',
      )
      return
    }
    if (this.#silentMs() > SILENT_MS) {
      subscriber.connection.disconnect(
        'silent',
        `upstream: liveness probe timed out on ${this.#node.rejections.address}`,
      )
      return
    }
    this.#sendBeacon()
  }

  /** A master that the others do not reach goes on without them for a while, and then says that the cluster is down. */
  #clusterInfo(value: RespValue): void {
    if (isError(value) || textOf(value).includes('cluster_state:ok')) return
    this.#leave(`upstream: ${this.#node.rejections.address} reports that the cluster is down`)
  }

  #askRole(): void {
    this.#node.command.ask(
      onAnswer((value) => this.#role(value)),
      this.#roleProbe.command,
    )
  }

  #role(value: RespValue): void {
    const { roleOf, fallback } = this.#roleProbe
    const role = roleOf(value)
    if (!role && !(isError(value) && isTransient(value.message))) {
      // After the last probe, start over: an operator may allow any of them.
      this.#roleProbe = fallback ?? ROLE_PROBE
      if (fallback !== undefined) {
        this.#askRole()
        return
      }
    }
    const askedMs = this.#askedMs ?? this.#masterMs
    this.#askedMs = undefined
    this.#node.rejections.note('role', value)
    if (role === 'master') this.#masterMs = askedMs
    else if (role) this.#leave(`upstream: ${this.#node.rejections.address} has become a replica`)
  }

  /** The node is not the right one any more: both links are cut, and made again. */
  #leave(problem: string): void {
    this.#host.control?.leave(this.#node.command.node, problem)
    this.#node.command.disconnect('authority', problem)
    this.#node.subscriber.connection.disconnect('authority', problem)
  }
}

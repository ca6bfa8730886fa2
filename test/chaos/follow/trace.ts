import type { Position } from '../../../shared/protocol/position.ts'
import type { Violation } from './checker.ts'

/** The time of all records: Unix milliseconds that never go back. */
export function now(): number {
  return performance.timeOrigin + performance.now()
}

/** One attempt to publish. Its payload ends in `#<index in the trace>`. */
export interface Publish {
  readonly publisher: string
  readonly channel: string
  readonly payload: string
  /** The user name of a token session. */
  readonly sender: string | undefined
  readonly sentMs: number
  outcome: 'unknown' | 'accepted' | 'rejected'
  /** Infinity without a reply. */
  repliedMs: number
}

/** An `xmessage`. */
export interface Delivery {
  readonly kind: 'message'
  readonly atMs: number
  readonly channel: string
  readonly position: Position
  readonly payload: string
  readonly sender: string | undefined
}

/** An `xgap`, or an `xposition` as it applies to one channel. */
export interface Marker {
  readonly kind: 'gap' | 'position'
  readonly atMs: number
  readonly position: Position
}

/** All that a follower received for one channel, across its connections. It begins with an `xposition`. */
export interface Followed {
  readonly follower: string
  readonly channel: string
  readonly events: (Delivery | Marker)[]
}

/** One connection that uses SUBSCRIBE or PSUBSCRIBE, at a gateway or at the upstream. */
export interface PlainConnection {
  readonly name: string
  /** It is connected to the upstream, which reports no gaps. */
  readonly isNative: boolean
  /** Its pushes after the confirmation. */
  readonly pushes: { readonly atMs: number; readonly words: readonly string[] }[]
  subscribedMs: number
  closedMs: number
}

/** A token session that lost its access while it followed a channel. */
export interface Revocation {
  readonly user: string
  readonly deliveries: Delivery[]
  /** Infinity unless the revocation succeeded. */
  repliedMs: number
  /** A kept message that the stalled replay cannot have reached before the reply. */
  unreached?: Publish
}

/** The most that a fault may disturb: nothing, a gateway's connections, or the recording, which allows a gap. */
export type Impact = 'nothing' | 'connections' | 'recording'

/** A fault and the recovery from it. */
export interface Round {
  readonly fault: string
  readonly impact: Impact
  readonly startedMs: number
  /** The upstream was whole, and all processes ran. */
  readonly healedMs: number
  /** All gateways were ready, and two recorded. */
  readonly steadyMs: number
  /** Every follower had received a message published after `steadyMs`. */
  readonly endedMs: number
}

/** Everything that the actors of a run have observed. */
export class Trace {
  readonly publishes: Publish[] = []
  readonly followed: Followed[] = []
  readonly plain: PlainConnection[] = []
  readonly revocations: Revocation[] = []
  readonly rounds: Round[] = []
  /** By follower, the last time at which it got a gap or an error, or lost its connection. */
  readonly interruptedMs = new Map<string, number>()
  /** Violations that operations saw in the replies to their own requests. */
  readonly findings: Violation[] = []

  /** Records a publish that is about to be sent, and makes its payload unique. */
  publish(who: Pick<Publish, 'publisher' | 'sender'>, channel: string, text: string): Publish {
    const publish: Publish = {
      ...{ publisher: who.publisher, sender: who.sender, channel },
      payload: `${text}#${this.publishes.length}`,
      ...{ sentMs: now(), outcome: 'unknown', repliedMs: Infinity },
    }
    this.publishes.push(publish)
    return publish
  }

  /** The publish with exactly this channel and payload. */
  find(channel: string, payload: string): Publish | undefined {
    const publish = this.publishes[Number(payload.slice(payload.lastIndexOf('#') + 1))]
    return publish?.channel === channel && publish.payload === payload ? publish : undefined
  }
}

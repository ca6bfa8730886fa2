import type { Client } from '../../access/client/client.ts'
import { encodePush } from '../../core/resp/push.ts'
import type { ConnectionHost } from './connection.ts'
import type { EventSink } from './event-sink.ts'
import type { KeepAlive, Pingable } from './keep-alive.ts'

/** The parts of the server that a stream uses. */
export interface EventStreamHost extends ConnectionHost {
  readonly brokerStatus: { readonly lagMs: number }
}

/** A client that has subscribed, and from then on only reads events. */
export class EventStream implements Pingable {
  readonly client: Client
  dueMs = 0
  pingedMs = 0
  /** The peer asked for `progress` comments, from which it derives the start of a gap. */
  reportsProgress = false
  readonly #host: EventStreamHost
  readonly #sink: EventSink

  constructor(host: EventStreamHost, client: Client, sink: EventSink) {
    this.#host = host
    this.client = client
    this.#sink = sink
  }

  /** Writes what there is, and what comes: the head of the response has been written. */
  open(keepAlive: KeepAlive): void {
    keepAlive.add(this)
    this.#sink.open()
  }

  ping(): void {
    this.#sink.ping()
    this.client.output.pacer?.checkpoint()
    if (!this.reportsProgress) return
    // Unlike the ping, it goes through the output queue: its arrival shows that all earlier messages have arrived.
    const { brokerStatus, clock } = this.#host
    const elapsedMs = Math.max(
      0,
      Math.floor(clock.monotonicMs() - brokerStatus.lagMs - this.client.origin.connectedMs),
    )
    this.client.output.push(encodePush(3, ['progress', elapsedMs]))
  }

  /** Nobody answers a comment, so that a peer is never silent for too long. */
  lastHeardMs(): number {
    return Number.POSITIVE_INFINITY
  }

  dead(): void {}
}

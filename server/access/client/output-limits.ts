import type { Config } from '../../foundation/config/store.ts'
import type { PeerLog } from '../../foundation/base/log.ts'
import type { Client } from './client.ts'
import type { Progress, Scheduler } from '../../foundation/base/scheduler.ts'
import type { ClientTable } from './clients.ts'
import { CLOSES, closeWith } from './close.ts'
import { clientForLog } from './describe.ts'
import type { Timer, Clock } from '../../foundation/base/clock.ts'
import type { BufferLimit, BufferLimits } from '../../foundation/config/values.ts'
import { OutputLimiter } from '../../core/delivery/limiter.ts'
import type { Output } from '../../core/delivery/output.ts'

/** Bytes that may wait for a client that has not logged in and does not read (CVE-2025-21605). */
const UNAUTHENTICATED_BYTES = 4_096

/** The first bytes of a TCP client's output never count, as in Redis, where they lie in a buffer of their own. */
const UNCOUNTED_BYTES = 16_384

/** A larger reply is sent to nobody, whatever the limit of its class. */
const LARGEST_REPLY_BYTES = 536_870_912

/** Interval of the checks of clients that nothing is sent to, in ms. */
const LOOK_MS = 1_000

/** The lowest hard or soft bound, in bytes; Infinity if none is set. */
function lowestBound(limits: BufferLimits): number {
  const bounds = Object.values(limits).flatMap(({ hardBytes, softBytes }) => [hardBytes, softBytes])
  return Math.min(...bounds.filter((bytes) => bytes > 0))
}

interface GuardedServer {
  readonly clients: ClientTable
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly config: Config
  readonly counters: { outputLimitDisconnections: number }
  readonly peerLog: PeerLog
}

/** Closes clients that do not read their output, or that are silent for longer than `timeout`. */
export class OutputGuard {
  readonly #server: GuardedServer
  #pass: Progress | undefined
  /** The lowest bound of any class, in bytes. Below it a write need not look at its client. */
  readonly #lowest: { readonly bytes: number }
  #timer: Timer | undefined

  constructor(server: GuardedServer) {
    this.#server = server
    this.#lowest = server.config.cached((now) => ({ bytes: lowestBound(now.bufferLimits()) }))
  }

  /** Starts the checks of clients that nothing is sent to. */
  start(): void {
    this.#timer = this.#server.clock.every(LOOK_MS, () => this.#look())
  }

  stop(): void {
    this.#timer?.cancel()
  }

  /** Judges a TCP client right before a write: Redis' classes count all that waits then. */
  beforeWrite(output: Output<Client>, nowMs: number): void {
    const held = output.heldBytes - UNCOUNTED_BYTES
    if (held < this.#lowest.bytes && !output.limiter?.isCounting) return
    if (!output.isClosed && !output.client.isWeb) this.#judge(output, held, nowMs)
  }

  /**
   * Judges a WebSocket, and any client that has not logged in, by the bytes that its socket has not taken, or that wait for a
   * reply that comes later.
   */
  afterWrite(output: Output<Client>, nowMs: number): void {
    // The delay is the server's, and it bounds the queue's growth meanwhile. A soft clock keeps running.
    if (output.isCompressing) return
    if (!output.isHeldUp) {
      // It is not judged again before the next write: its soft clock must not run on until then.
      output.limiter?.reset()
      return
    }
    if (output.isClosed) return
    const { client } = output
    if (!client.authenticated && output.heldBytes > UNAUTHENTICATED_BYTES) {
      this.#close(client, 'unauthenticated')
    } else if (client.isWeb) {
      // One write exceeds the cap by one message at most, so it does not count alone.
      this.#judge(output, output.itemCount === 0 ? 0 : output.heldBytes, nowMs)
    }
  }

  /** Bytes of a reply that reach the hard limit of a client's output; never above 512 MB. */
  roomFor(client: Client): number {
    const { hardBytes } = this.#limitOf(client)
    if (hardBytes === 0) return LARGEST_REPLY_BYTES
    const uncounted = client.isWeb ? 0 : UNCOUNTED_BYTES
    const counted = Math.max(0, client.output.heldBytes - client.output.exemptBytes)
    return Math.min(hardBytes + uncounted - counted, LARGEST_REPLY_BYTES)
  }

  /** Closes a client that there is no room for the reply of: see {@link roomFor}. */
  closeOverLimit(client: Client): void {
    if (!client.closed) this.#close(client, 'hard')
  }

  /** Closes a WebSocket that answers no ping. A subscriber that stops reading a quiet channel ends here, below its output limit. */
  closeUnresponsive(client: Client): void {
    const { clock, config, peerLog } = this.#server
    if (!client.closed && client.subscriptions.any) {
      peerLog.write('noPong', () => clientForLog(client, config, clock.monotonicMs()))
    }
    client.close(CLOSES.noPong)
  }

  /** The class `normal` is unlimited by default, which suits backends. A token session then gets the limit of subscribers. */
  #limitOf({ identity, limitClass }: Client): BufferLimit {
    const limits = this.#server.config.bufferLimits()
    const isUnbounded =
      limitClass === 'normal' && limits.normal.hardBytes + limits.normal.softBytes === 0
    return isUnbounded && identity.token ? limits.pubsub : limits[limitClass]
  }

  #judge(output: Output<Client>, heldBytes: number, nowMs: number): void {
    const { client } = output
    const limit = this.#limitOf(client)
    output.limiter ??= new OutputLimiter()
    const counted = heldBytes - output.exemptBytes
    const bound = output.limiter.exceeded(limit, counted, nowMs)
    if (bound) this.#close(client, bound)
  }

  #close(client: Client, bound: 'hard' | 'soft' | 'unauthenticated'): void {
    const { clock, config, counters, peerLog } = this.#server
    counters.outputLimitDisconnections++
    peerLog.write('outputLimit', () => ({
      ...clientForLog(client, config, clock.monotonicMs()),
      bound,
      directive: bound === 'unauthenticated' ? undefined : 'client-output-buffer-limit',
    }))
    client.close(closeWith(CLOSES.outputLimit, { text: `output buffer over its ${bound} limit` }))
  }

  #look(): void {
    const { clients, config } = this.#server
    const idleMs = config.seconds('timeout') * 1000
    if (this.#pass?.isDone === false) return
    this.#pass = this.#server.scheduler.forEach(clients.all(), (client, nowMs) => {
      if (client.output.isHeldUp) {
        this.beforeWrite(client.output, nowMs)
        this.afterWrite(client.output, nowMs)
      } else if (
        idleMs > 0 &&
        !client.subscriptions.any &&
        !client.isMonitor &&
        !client.isHeld &&
        nowMs - client.lastInteractionMs > idleMs
      ) {
        client.close(CLOSES.idle)
      }
    })
  }
}

import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { isPush, type RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { Client } from '../../access/client/client.ts'
import { CLOSES } from '../../access/client/close.ts'
import type { Sink, Writer } from '../../core/delivery/sink.ts'
import { ArgumentList } from '../../core/resp/request.ts'
import type { ConnectionHost } from './connection.ts'

/** The replies to commands whose client was closed first, as by a revocation. They differ in identity only. */
export const NOT_RUN: RespValue = { type: 'error', message: 'TRYAGAIN the client was closed' }
export const MAY_HAVE_RUN: RespValue = { ...NOT_RUN }

/** Longer output is parsed in pieces of this size, one for each event-loop iteration. */
const PIECE_BYTES = 32_768

/** A sink that hands replies to a {@link Caller} instead of sending them. */
export interface CallerSink extends Sink {
  listener: { replied(value: RespValue): void; ended(): void } | undefined
}

/** The sink of a client without a socket. It parses replies and drops pushes. */
export class ValueSink implements CallerSink {
  readonly framed = false
  readonly pendingBytes = 0
  writer: Writer | undefined
  listener: CallerSink['listener']
  readonly #scheduler: Pick<Scheduler, 'repeat'>
  readonly #reader = new RespReader({ maxItems: Infinity, copies: false })
  readonly #unparsed: Uint8Array[] = []
  #hasEnded = false

  constructor(scheduler: Pick<Scheduler, 'repeat'>) {
    this.#scheduler = scheduler
  }

  write(buffers: readonly Buffer[]): boolean {
    // Copied, because the output reuses its buffers.
    const { buffer, byteOffset, length } = Buffer.concat(buffers)
    const bytes = new Uint8Array(buffer, byteOffset, length)
    const isIdle = this.#unparsed.length === 0
    for (let at = 0; at < length; at += PIECE_BYTES)
      this.#unparsed.push(bytes.subarray(at, at + PIECE_BYTES))
    if (isIdle && length <= PIECE_BYTES) this.#parsePiece()
    else if (isIdle) this.#scheduler.repeat('replies', () => this.#parsePiece())
    return true
  }

  end(): void {
    this.#hasEnded = true
    if (this.#unparsed.length === 0) this.listener?.ended()
  }

  terminate(): void {
    this.end()
  }

  pause(): void {}

  resume(): void {}

  /** @returns True if more pieces wait. */
  #parsePiece(): boolean {
    const piece = this.#unparsed.shift()
    if (piece) this.#reader.push(piece)
    for (let value = this.#reader.next(); value !== undefined; value = this.#reader.next()) {
      if (!isPush(value)) this.listener?.replied(value)
    }
    if (this.#hasEnded) this.end()
    return this.#unparsed.length > 0
  }
}

/** A client whose commands come from HTTP requests. They pass the dispatcher like any others, in the order of the calls. */
export class Caller {
  readonly client: Client
  readonly #host: ConnectionHost
  /** Not given to the dispatcher yet. */
  readonly #waiting: ArgumentList[] = []
  /** Commands without a reply, oldest first; the last ones are those that wait. */
  readonly #unanswered: ((reply: RespValue) => void)[] = []

  constructor(host: ConnectionHost, client: Client, sink: CallerSink) {
    this.#host = host
    this.client = client
    sink.listener = this
  }

  /**
   * Runs a command.
   *
   * @param args Byte strings, or buffers that are never changed afterwards.
   * @returns Its reply, which may be an error. For an event stream it is an error or null.
   */
  call(...args: readonly (string | Buffer)[]): Promise<RespValue> {
    const bytes = args.map((arg) => (typeof arg === 'string' ? Buffer.from(arg, 'latin1') : arg))
    return this.send(new ArgumentList(bytes))
  }

  /** The same for a request that is ready. */
  send(request: ArgumentList): Promise<RespValue> {
    return new Promise((resolve) => this.#submit([request], resolve))
  }

  /** Runs one or more requests as a pipeline, whose replies are written together. */
  sendAll(requests: readonly ArgumentList[]): Promise<RespValue[]> {
    const replies: RespValue[] = []
    return new Promise((resolve) =>
      this.#submit(requests, (reply) => {
        if (replies.push(reply) === requests.length) resolve(replies)
      }),
    )
  }

  #submit(requests: readonly ArgumentList[], replied: (reply: RespValue) => void): void {
    if (this.client.closed) return requests.forEach(() => replied(NOT_RUN))
    for (const request of requests) {
      this.#unanswered.push(replied)
      this.#waiting.push(request)
    }
    if (!this.client.isWaiting) this.#run()
  }

  replied(value: RespValue): void {
    this.#unanswered.shift()?.(value)
  }

  ended(): void {
    const unanswered = this.#unanswered.splice(0)
    const sent = unanswered.length - this.#waiting.splice(0).length
    for (const [at, resolve] of unanswered.entries()) resolve(at < sent ? MAY_HAVE_RUN : NOT_RUN)
    // The client table has to finish the close first.
    queueMicrotask(() => this.client.peerClosed())
  }

  #run(): void {
    const { client } = this
    const { clock, dispatcher, flusher } = this.#host
    client.lastHeardMs = clock.monotonicMs()
    dispatcher.startBatch(client.lastHeardMs)
    flusher.hold()
    try {
      while (!client.closed) {
        // A stream's replies become events, and only its errors come back.
        const isDone =
          client.encoding === 'events' && this.#unanswered.length > this.#waiting.length
        if (isDone) this.replied(null)
        const request = this.#waiting.shift()
        if (request === undefined) return
        const waiting = dispatcher.execute(client, request)
        // Requests are time-sliced before they get here.
        client.work = 0
        if (waiting) return this.#holdFor(waiting)
      }
    } catch (error) {
      this.#failed(error)
    } finally {
      flusher.answer(clock.monotonicMs())
    }
  }

  #holdFor(done: Promise<void>): void {
    this.client.isWaiting = true
    done.then(
      () => {
        this.client.isWaiting = false
        this.#run()
      },
      (error: unknown) => this.#failed(error),
    )
  }

  #failed(error: unknown): void {
    const { id, lastCommand: command } = this.client
    this.#host.log.error({ err: error, id, command }, 'command failed with an internal error')
    this.client.close(CLOSES.serverError)
    this.client.output.terminate()
  }
}

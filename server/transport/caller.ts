import { RespReader } from '../../shared/resp/reader.ts'
import { isPush, type RespValue } from '../../shared/resp/types.ts'
import type { Client } from '../client/client.ts'
import { CLOSES } from '../client/close.ts'
import type { Sink, Writer } from '../delivery/sink.ts'
import { ArgumentList } from '../resp/request.ts'
import type { ConnectionHost } from './connection.ts'

/** The replies to commands whose client was closed first, as by a revocation. They differ in identity only. */
export const NOT_RUN: RespValue = { type: 'error', message: 'TRYAGAIN the client was closed' }
export const MAY_HAVE_RUN: RespValue = { ...NOT_RUN }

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
  readonly #reader = new RespReader()

  write(buffers: readonly Buffer[]): boolean {
    // Copied, because the output reuses its buffers.
    this.#reader.push(Buffer.concat(buffers))
    for (let value = this.#reader.next(); value !== undefined; value = this.#reader.next()) {
      if (!isPush(value)) this.listener?.replied(value)
    }
    return true
  }

  end(): void {
    this.listener?.ended()
  }

  terminate(): void {
    this.listener?.ended()
  }

  pause(): void {}

  resume(): void {}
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
    if (this.client.closed) return Promise.resolve(NOT_RUN)
    return new Promise((resolve) => {
      this.#unanswered.push(resolve)
      this.#waiting.push(request)
      if (!this.client.isWaiting) this.#run()
    })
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

import type { Duplex } from 'node:stream'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { Sink, WebSocketClose, Writer } from '../../core/delivery/sink.ts'

const NOTHING = Buffer.alloc(0)

/**
 * Hands a client's bytes to a TCP, TLS or Unix socket, each write in one system call. One write is in flight at a time; the next
 * follows once the kernel has taken it.
 *
 * Bypassing the stream with `_write` would save only 2 to 7 % of the CPU time, and 8 % at saturation (Node.js 24.16).
 */
export class SocketSink implements Sink {
  readonly framed: boolean = false
  writer: Writer | undefined
  readonly #socket: Duplex
  readonly #scheduler: Scheduler | undefined
  #pendingBytes = 0

  /**
   * @param scheduler Defers the teardown in {@link terminate}, which is most of the cost of ending a session. Without it the
   *   socket is destroyed within the call.
   */
  constructor(socket: Duplex, scheduler?: Scheduler) {
    this.#socket = socket
    this.#scheduler = scheduler
  }

  /** Bytes of the write in flight. */
  get pendingBytes(): number {
    return this.#pendingBytes
  }

  write(buffers: readonly Buffer[]): boolean {
    const socket = this.#socket
    if (socket.destroyed) return true
    const last = buffers.length - 1
    let isWaiting = false
    if (last > 0) socket.cork()
    for (let i = 0; i < last; i++) socket.write(buffers[i])
    // TLS never completes a write within the call, and a separate empty write for the callback would cost almost as much again.
    socket.write(buffers[last] ?? NOTHING, () => {
      if (isWaiting) this.#taken()
    })
    if (last > 0) socket.uncork()
    isWaiting = socket.writableLength > 0
    if (isWaiting) this.#pendingBytes = lengthOf(buffers)
    return !isWaiting
  }

  end(_close: WebSocketClose | undefined): void {
    this.#socket.end()
  }

  terminate(): void {
    if (this.#scheduler === undefined) this.#socket.destroy()
    else this.#scheduler.enqueue('socket teardown', () => this.#socket.destroy())
  }

  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    this.#socket.resume()
  }

  #taken(): void {
    this.#pendingBytes = 0
    // An unfinished write of a destroyed socket is reported as finished.
    if (!this.#socket.destroyed) this.writer?.onWritable()
  }
}

function lengthOf(buffers: readonly Buffer[]): number {
  let length = 0
  for (const buffer of buffers) length += buffer.length
  return length
}

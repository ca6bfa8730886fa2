import { connect, type Socket } from 'node:net'
import { encodeCommand, type CommandArgument } from '../../shared/protocol/resp/command.ts'
import { RespReader } from '../../shared/protocol/resp/reader.ts'
import { isError, isPush, type RespValue } from '../../shared/protocol/resp/types.ts'

const PIPELINE = 500

/** A pipelined RESP connection on loopback. It drops pushes. */
export class Line {
  readonly #socket: Socket
  readonly #waiting: { resolve(reply: RespValue): void; reject(error: Error): void }[] = []

  constructor(port: number) {
    const reader = new RespReader({ maxItems: Number.MAX_SAFE_INTEGER })
    this.#socket = connect({ port, host: '127.0.0.1', noDelay: true })
      .on('data', (chunk) => {
        reader.push(chunk)
        for (let reply = reader.next(); reply !== undefined; reply = reader.next()) {
          if (isError(reply)) this.#waiting.shift()?.reject(new Error(reply.message))
          else if (!isPush(reply)) this.#waiting.shift()?.resolve(reply)
        }
      })
      .on('error', () => {})
      .on('close', () => {
        for (const each of this.#waiting.splice(0)) each.reject(new Error('the connection closed'))
      })
  }

  /** Resolves when the connection has closed. */
  get closed(): Promise<void> {
    return new Promise((resolve) =>
      this.#socket.destroyed ? resolve() : this.#socket.once('close', () => resolve()),
    )
  }

  /** @throws For an error reply. */
  ask(...command: readonly CommandArgument[]): Promise<RespValue> {
    if (this.#socket.destroyed) return Promise.reject(new Error('the connection closed'))
    this.send(...command)
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }))
  }

  /** Sends a command whose replies are pushes. */
  send(...command: readonly CommandArgument[]): void {
    this.#socket.cork()
    this.#socket.write(encodeCommand(command))
    process.nextTick(() => this.#socket.uncork())
  }

  /** Runs many commands, pipelined. */
  repeat(count: number, commandOf: (at: number) => readonly CommandArgument[]): Promise<void> {
    return times(count, PIPELINE, (at) => this.ask(...commandOf(at)))
  }

  close(): void {
    this.#socket.destroy()
  }
}

/** Runs a task `count` times, with at most `concurrency` in flight. */
export async function times(
  count: number,
  concurrency: number,
  task: (at: number) => Promise<unknown>,
): Promise<void> {
  let next = 0
  const work = async (): Promise<void> => {
    while (next < count) await task(next++)
  }
  await Promise.all(Array.from({ length: Math.min(count, concurrency) }, work))
}

import { signal } from '@preact/signals'
import type { RespValue } from '../../../../shared/resp/types.ts'
import { infoFields, parseInfo } from './info.ts'
import { textOf } from '../reply.ts'
import type { Command } from '../commands.ts'

const INTERVAL_MS = 2_000

/** Samples the figures of the server every two seconds, on every view: `PING` and `INFO clients stats upstream`. */
export class Sampler {
  /** The last round trip of PING. Milliseconds. */
  readonly pingMs = signal<number | undefined>(undefined)
  /** The last fields of INFO. */
  readonly fields = signal<ReadonlyMap<string, string>>(new Map())
  /** Error of the last sample; undefined if it succeeded. */
  readonly failure = signal<unknown>(undefined)
  readonly #send: (command: Command) => Promise<RespValue>
  #timer: ReturnType<typeof setTimeout> | undefined
  #running = false

  constructor(send: (command: Command) => Promise<RespValue>) {
    this.#send = send
  }

  start(): void {
    if (this.#running) return
    this.#running = true
    void this.#sample()
  }

  stop(): void {
    this.#running = false
    clearTimeout(this.#timer)
  }

  async #sample(): Promise<void> {
    const startedMs = performance.now()
    try {
      const info = await this.#send(['INFO', 'clients', 'stats', 'upstream'])
      this.fields.value = infoFields(parseInfo(textOf(info)))
      const pingedMs = performance.now()
      await this.#send(['PING'])
      this.pingMs.value = performance.now() - pingedMs
      this.failure.value = undefined
    } catch (error) {
      this.failure.value = error
    }
    const leftMs = startedMs + INTERVAL_MS - performance.now()
    if (this.#running) this.#timer = setTimeout(() => void this.#sample(), Math.max(leftMs, 100))
  }
}

import { signal } from '@preact/signals'
import type { RespValue } from '../../../../shared/resp/types.ts'
import { cpuPercent, infoFields, parseInfo } from './info.ts'
import { textOf } from '../reply.ts'
import type { Command } from '../commands.ts'

const INTERVAL_MS = 2_000

/** Samples the figures of the server every two seconds, on every view: `PING` and `INFO server cpu clients stats upstream`. */
export class Sampler {
  /** The last round trip of PING. Milliseconds. */
  readonly pingMs = signal<number | undefined>(undefined)
  /** CPU use of the server between the last two samples; 100 is one core. */
  readonly cpuPercent = signal<number | undefined>(undefined)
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
    void this.#sample(true)
  }

  stop(): void {
    this.#running = false
    clearTimeout(this.#timer)
  }

  async #sample(isFirst = false): Promise<void> {
    const startedMs = performance.now()
    try {
      // At the start a PING would delay the first figures, and time the page's rendering.
      if (!isFirst) {
        await this.#send(['PING'])
        this.pingMs.value = performance.now() - startedMs
      }
      const info = await this.#send(['INFO', 'server', 'cpu', 'clients', 'stats', 'upstream'])
      const fields = infoFields(parseInfo(textOf(info)))
      this.cpuPercent.value = cpuPercent(this.fields.peek(), fields)
      this.fields.value = fields
      this.failure.value = undefined
    } catch (error) {
      this.failure.value = error
    }
    const leftMs = startedMs + INTERVAL_MS - performance.now()
    if (this.#running) this.#timer = setTimeout(() => void this.#sample(), Math.max(leftMs, 100))
  }
}

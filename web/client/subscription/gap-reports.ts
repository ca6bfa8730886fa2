import type { Emitter } from '../emitter.ts'
import { RespcastError } from '../errors.ts'
import type { Subscriber } from './subscriber.ts'

/** An error names this many channels. */
const MAX_NAMES = 3

/** Reports the gaps that come together as one event of the client, or as an error if the application would not learn of them. */
export class GapReports {
  readonly #events: Emitter
  readonly #affected = new Set<Subscriber>()
  readonly #printed = new WeakSet<Subscriber>()
  #spanMs = 0

  constructor(events: Emitter) {
    this.#events = events
  }

  add(subscriber: Subscriber, spanMs: number): void {
    this.#affected.add(subscriber)
    this.#spanMs = Math.max(this.#spanMs, spanMs)
  }

  flush(): void {
    if (this.#affected.size === 0) return
    const unaware = [...this.#affected].filter(({ overlooksGaps }) => overlooksGaps)
    const spanMs = this.#spanMs
    this.#affected.clear()
    this.#spanMs = 0
    if (this.#events.emit('gap', { spanMs }) || unaware.length === 0) return
    const names = [...new Set(unaware.map(({ name }) => JSON.stringify(name)))]
    if (names.length > MAX_NAMES) names.splice(MAX_NAMES, Infinity, 'others')
    const error = new RespcastError(
      'ERR_GAP',
      `Messages of the last ${spanMs} ms may be missing on ${names.join(', ')}. Load your data in onChange or onStale, or listen for gap`,
    )
    // Each reconnect would print it again.
    if (this.#events.emit('error', error) || unaware.every((each) => this.#printed.has(each)))
      return
    for (const each of unaware) this.#printed.add(each)
    console.error(error)
  }
}

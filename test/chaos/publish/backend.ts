import { createBackend, type Backend, type BackendOptions } from '../../../shared/backend/index.ts'
import { BACKEND_ENV } from '../../support/backend-library.ts'
import type { Dice } from '../../support/dice.ts'
import type { Published } from './checker.ts'
import { PLAIN_CHANNEL } from './publisher.ts'

/** A backend with many streams. As in `publishStream`, each sends its next message when the last one is answered. */
export class StreamingBackend {
  readonly published: Published[] = []
  /** Requests that repeated several messages which the subscriber already had. */
  repeatedBatches = 0
  readonly #options: BackendOptions
  #backend: Backend
  readonly #dice: Dice
  /** By the publisher number of each stream that is not waiting. */
  readonly #idle: Set<number>

  constructor(
    urls: string[],
    streams: number[],
    dice: Dice,
    hasArrived: (payload: string) => boolean,
  ) {
    this.#dice = dice
    this.#idle = new Set(streams)
    this.#options = {
      url: urls,
      env: BACKEND_ENV,
      timeoutMs: 60_000,
      fetch: (url, init) => {
        const payloads = (init.body as string | undefined)?.match(/<\d+ \d+>/g) ?? []
        if (payloads.filter(hasArrived).length > 1) this.repeatedBatches++
        return fetch(url, init)
      },
    }
    this.#backend = createBackend(this.#options)
  }

  /** Sends new messages to the first URL again. */
  restart(): void {
    this.#backend = createBackend(this.#options)
  }

  /** Advances about half of the idle streams. */
  async tick(): Promise<void> {
    await Promise.all(
      [...this.#idle].filter(() => this.#dice.oneIn(2)).map((stream) => this.#next(stream)),
    )
  }

  async #next(publisher: number): Promise<void> {
    const serial = this.published.length
    const message: Published = {
      payload: `<${publisher} ${serial}>`,
      publisher,
      serial,
      isHurried: false,
    }
    this.published.push(message)
    this.#idle.delete(publisher)
    message.outcome = await this.#backend.publish(PLAIN_CHANNEL, message.payload).then(
      () => 'resolved' as const,
      ({ code }) => ({ reason: code, mayBePublished: code === 'UNKNOWN' }),
    )
    this.#idle.add(publisher)
  }
}

import { createBackend, type Backend, type BackendOptions } from '../../../server/backend/index.ts'
import { MAX_BATCH_MESSAGES } from '../../../shared/protocol/retry-window.ts'
import { BACKEND_ENV } from '../../support/application/backend-library.ts'
import type { Dice } from '../../support/model/dice.ts'
import type { Published } from './checker.ts'
import { HISTORY_CHANNEL, PLAIN_CHANNEL, type Route } from './publisher.ts'
import type { Wire } from './wire.ts'

/**
 * A backend with many streams. As in `publishStream`, each sends its next message when the last one is answered. It also sends bursts that
 * fill whole requests.
 */
export class StreamingBackend {
  readonly published: Published[] = []
  readonly #options: BackendOptions
  #backend: Backend
  readonly #dice: Dice
  /** By the publisher number of each stream that is not waiting. */
  readonly #idle: Set<number>
  readonly #newPublisher: () => number
  #isBursting = false

  /** @param newPublisher Returns an unused publisher number. */
  constructor(
    routes: readonly Route[],
    streams: number,
    newPublisher: () => number,
    dice: Dice,
    wire: Wire,
  ) {
    this.#dice = dice
    this.#newPublisher = newPublisher
    this.#idle = new Set(Array.from({ length: streams }, newPublisher))
    this.#options = {
      url: routes.map(({ url }) => url),
      env: BACKEND_ENV,
      timeoutMs: 60_000,
      fetch: (url, init) => {
        wire.request((init.body as string | undefined) ?? '')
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

  /** Publishes one or two full requests and a part of another, unless the last burst is still pending. */
  async burst(): Promise<void> {
    if (this.#isBursting) return
    this.#isBursting = true
    const length = MAX_BATCH_MESSAGES + this.#dice.below(1.5 * MAX_BATCH_MESSAGES)
    const channel = (): string => this.#dice.pick([PLAIN_CHANNEL, HISTORY_CHANNEL])
    if (this.#dice.oneIn(2)) {
      const publisher = this.#newPublisher()
      const messages = Array.from({ length }, () => this.#message(publisher))
      const batch = messages.map(({ payload }) => ({ channel: channel(), payload }))
      const outcome = await outcomeOf(this.#backend.publishBatch(batch))
      for (const message of messages) message.outcome = outcome
    } else {
      // Concurrent calls have no order, so each counts as a publisher.
      await Promise.all(
        Array.from({ length }, () => this.#publish(this.#newPublisher(), channel())),
      )
    }
    this.#isBursting = false
  }

  async #next(publisher: number): Promise<void> {
    this.#idle.delete(publisher)
    await this.#publish(publisher, PLAIN_CHANNEL)
    this.#idle.add(publisher)
  }

  async #publish(publisher: number, channel: string): Promise<void> {
    const message = this.#message(publisher)
    message.outcome = await outcomeOf(this.#backend.publish(channel, message.payload))
  }

  #message(publisher: number): Published {
    const serial = this.published.length
    const message: Published = {
      payload: `<${publisher} ${serial}>`,
      publisher,
      serial,
      isHurried: false,
    }
    this.published.push(message)
    return message
  }
}

function outcomeOf(call: Promise<unknown>): Promise<NonNullable<Published['outcome']>> {
  return call.then(
    () => 'resolved' as const,
    ({ code }) => ({ reason: code, mayBePublished: code === 'UNKNOWN' }),
  )
}

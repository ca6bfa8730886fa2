import { parsePosition } from '../../../shared/protocol/position.ts'
import type { From, Message, Schema, Subscription } from '../../../web/client/index.ts'
import { Ledger, type Channel, type Timeline } from './ledger.ts'
import type { Page } from './page.ts'

/** `plain` has no `from`. A `slow` loop takes messages only when it is told to, and a `dropping` one has an overflow policy too. */
export const STYLES = ['handler', 'validating', 'slow', 'dropping', 'latest', 'plain'] as const
export type Style = (typeof STYLES)[number]

const BUFFER = 3

/** Validates every other message asynchronously. */
const SCHEMA: Schema = {
  '~standard': {
    version: 1,
    validate: (value) =>
      Number(value) % 2 === 0
        ? { value }
        : new Promise((resolve) => setImmediate(() => resolve({ value }))),
  },
}

/** A component of a page that reads one channel. */
export class Reader {
  readonly page: Page
  readonly channel: Channel
  readonly style: Style
  readonly #timeline: Timeline
  #ledger!: Ledger
  #subscription!: Subscription<unknown>
  #iterator: AsyncIterator<Message<unknown>> | undefined
  /** Messages that its loop may still take. */
  #credit = 0
  #isTaking = false
  #isCaughtUp = false

  constructor(page: Page, channel: Channel, style: Style, from: From, timeline: Timeline) {
    this.page = page
    this.channel = channel
    this.style = style
    this.#timeline = timeline
    this.#begin(from)
  }

  get violations(): readonly string[] {
    return this.style === 'plain' ? [] : this.#ledger.violations
  }

  get isLive(): boolean {
    return this.#subscription.status === 'live'
  }

  /** The reason why it is not yet up to date, if there is one. */
  get backlog(): string | undefined {
    if (!this.#isCaughtUp) return 'has not caught up'
    const { missing } = this.#ledger
    return this.style !== 'plain' && missing.length > 0 ? `lacks ${missing.join()}` : undefined
  }

  take(count: number): void {
    this.#credit = count
    void this.#loop()
  }

  /** Unsubscribes, and subscribes again from the stored position. */
  remount(): void {
    this.close()
    const { position } = this.#subscription
    const stored = parsePosition(position ?? '')
    if (!position || !stored) return this.#begin('start')
    this.#ledger.resume(stored)
    this.#subscribe(position)
  }

  close(): void {
    void this.#subscription.unsubscribe()
  }

  #begin(from: From): void {
    const position = typeof from === 'string' ? parsePosition(from) : undefined
    const earlier = this.#ledger?.violations ?? []
    this.#ledger = new Ledger(this.channel, this.#timeline, position, this.style === 'latest')
    this.#ledger.violations.push(...earlier)
    this.#subscribe(from)
  }

  #subscribe(from: From): void {
    const { style } = this
    const ledger = this.#ledger
    const last = typeof from === 'object' ? from.last : from === 'start' ? Infinity : 0
    const isLoop = style === 'slow' || style === 'dropping'
    const options = {
      from: style === 'plain' ? undefined : from,
      latest: style === 'latest',
      schema: style === 'validating' ? SCHEMA : undefined,
      buffer: { messages: BUFFER, overflow: style === 'dropping' ? 'drop-oldest' : undefined },
      on: {
        gap: (gap) => ledger.gap(gap, style === 'dropping'),
        caughtUp: () => {
          this.#isCaughtUp = true
          ledger.caughtUp(last)
        },
      },
    } as const
    const handler = isLoop ? [] : [(message) => ledger.message(Number(message.text()))]
    this.#isCaughtUp = this.#isTaking = false
    this.#credit = 0
    this.#subscription = this.page.client.subscribe(this.channel.name, ...handler, options)
    this.#iterator = isLoop ? this.#subscription[Symbol.asyncIterator]() : undefined
  }

  async #loop(): Promise<void> {
    const iterator = this.#iterator
    const ledger = this.#ledger
    if (!iterator || this.#isTaking) return
    this.#isTaking = true
    while (this.#credit-- > 0) {
      const { done, value } = await iterator.next()
      if (!done) ledger.message(Number(value.text()))
      if (done || iterator !== this.#iterator) return
    }
    this.#isTaking = false
  }
}

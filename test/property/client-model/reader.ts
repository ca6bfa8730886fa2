import { parsePosition } from '../../../shared/protocol/position.ts'
import type { From, Message, Schema, Subscription } from '../../../web/client/index.ts'
import { Ledger, type Channel, type Timeline } from './ledger.ts'
import type { Page } from './page.ts'

/** `plain` has no `from`, and is the only one for a channel without history. A `slow` loop takes messages only when it is told to, and a `dropping` one has an overflow policy too. */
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
        : new Promise((resolve) => setTimeout(() => resolve({ value }))),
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
  /** Records a status or a denial. */
  readonly #note: (event: string) => void
  /** The last message of a `plain` reader, until a gap. */
  #last: number | undefined
  /** The newest message that it got. */
  newest = 0
  /** The server has denied its subscription. */
  wasDenied = false

  constructor(page: Page, channel: Channel, style: Style, from: From, timeline: Timeline, note) {
    this.#note = note
    this.page = page
    this.channel = channel
    this.style = style
    this.#timeline = timeline
    this.#begin(from)
  }

  get violations(): readonly string[] {
    return this.#ledger.violations
  }

  get status() {
    return this.#subscription.status
  }

  get isLive(): boolean {
    return this.status === 'live'
  }

  /** Its loop throws if it is denied before it was live, which ends it. */
  get isLoop(): boolean {
    return this.style === 'slow' || this.style === 'dropping'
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
    const { isLoop } = this
    const options = {
      from: style === 'plain' ? undefined : from,
      latest: style === 'latest',
      schema: style === 'validating' ? SCHEMA : undefined,
      buffer: { messages: BUFFER, overflow: style === 'dropping' ? 'drop-oldest' : undefined },
      on: {
        status: (status) => this.#note(status),
        denied: ({ code }) => ((this.wasDenied ||= code !== 'NOAUTH'), this.#note(code)),
        gap: (gap) => {
          this.#last = undefined
          if (style !== 'plain') ledger.gap(gap, style === 'dropping')
        },
        caughtUp: () => {
          this.#isCaughtUp = true
          ledger.caughtUp(last)
        },
      },
    } as const
    const handler = isLoop ? [] : [({ data }) => this.#take(ledger, data)]
    this.#isCaughtUp = this.#isTaking = this.wasDenied = false
    this.#last = undefined
    this.#credit = 0
    this.#subscription = this.page.client.subscribe(this.channel.name, ...handler, options)
    this.#iterator = isLoop ? this.#subscription[Symbol.asyncIterator]() : undefined
  }

  #take(ledger: Ledger, number: number): void {
    const { published } = this.channel
    this.newest = number
    if (this.style !== 'plain') return ledger.message(number)
    if (this.#last !== undefined && published.indexOf(number) !== published.indexOf(this.#last) + 1)
      ledger.violations.push(`got ${number} after ${this.#last} without a gap`)
    this.#last = number
  }

  async #loop(): Promise<void> {
    const iterator = this.#iterator
    const ledger = this.#ledger
    if (!iterator || this.#isTaking) return
    this.#isTaking = true
    while (this.#credit-- > 0) {
      const { done, value } = await iterator.next().catch(() => ({ done: true }))
      if (!done) this.#take(ledger, value.data)
      if (done || iterator !== this.#iterator) return
    }
    this.#isTaking = false
  }
}

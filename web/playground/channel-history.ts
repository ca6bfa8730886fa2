import { RespcastError } from '../client/index.ts'
import type { Message, RecordedMessage, RespcastClient } from '../client/index.ts'
import type { Feed } from './feed.ts'
import { ruleHint } from './rule-hint.ts'

/** Number of kept messages that a new subscription shows. */
const KEPT_COUNT = 50

interface Parts {
  readonly client: RespcastClient
  readonly channel: string
  readonly feed: Feed
  /** Says whether the channel has a history. */
  readonly note: HTMLElement
  readonly showsKept: boolean
}

/**
 * Passes one subscription's messages to the feed, marked as kept, recovered or live.
 *
 * The client library delivers replayed and live messages alike, so the history is read to tell them apart.
 */
export class ChannelHistory {
  readonly #parts: Parts
  #wantsKept: boolean
  #wasLive = false
  #isClosed = false
  /** Messages that arrive during a read wait for it, so that the feed stays in order. */
  #held: Message[] | undefined
  /** The newest position at the last reconnect. Messages up to it were missed. */
  #missedUpTo: string | undefined
  #recovered = 0

  constructor(parts: Parts) {
    this.#parts = parts
    this.#wantsKept = parts.showsKept
  }

  /** Call it whenever the subscription becomes live, which precedes its replay. */
  async read(): Promise<void> {
    const isResume = this.#wasLive
    this.#wasLive = true
    const held: Message[] = []
    this.#held = held
    const page = await this.#readPage()
    if (this.#held === held) this.#held = undefined
    this.#missedUpTo = isResume ? page?.[0]?.position : undefined
    this.#recovered = 0
    if (page && this.#wantsKept && !this.#isClosed) {
      this.#wantsKept = false
      const delivered = new Set(held.map(({ position }) => position))
      for (const message of page.toReversed()) {
        if (!delivered.has(message.position)) this.#parts.feed.addMessage(message, 'kept')
      }
    }
    for (const message of held) this.#show(message)
  }

  receive(message: Message): void {
    if (this.#held && message.position !== undefined) this.#held.push(message)
    else this.#show(message)
  }

  close(): void {
    this.#isClosed = true
    this.#parts.note.replaceChildren()
  }

  async #readPage(): Promise<RecordedMessage[] | undefined> {
    const { client, channel, note } = this.#parts
    try {
      const page = await client.history(channel, { count: this.#wantsKept ? KEPT_COUNT : 1 })
      if (!this.#isClosed) note.textContent = 'History is on: missed messages are recovered.'
      return page
    } catch (error) {
      if (!(error instanceof RespcastError)) throw error
      if (!this.#isClosed) note.replaceChildren(...ruleHint('history', channel, error.prefix))
      return undefined
    }
  }

  #show(message: Message): void {
    const { channel, feed } = this.#parts
    // After a failed read, older messages must not land on top of this one.
    this.#wantsKept = false
    if (!isAtOrBefore(message.position, this.#missedUpTo)) return feed.addMessage(message, 'live')
    feed.addMessage(message, 'recovered')
    this.#recovered++
    if (message.position !== this.#missedUpTo) return
    const noun = this.#recovered === 1 ? 'message' : 'messages'
    feed.addNotice('recovered', `Recovered ${this.#recovered} missed ${noun} on ${channel}`)
  }
}

/** Compares positions, `<epoch>-<number>`. Nothing is replayed across epochs. */
function isAtOrBefore(position: string | undefined, limit: string | undefined): boolean {
  if (position === undefined || limit === undefined) return false
  const [epoch, number] = position.split('-')
  const [limitEpoch, limitNumber] = limit.split('-')
  return epoch === limitEpoch && Number(number) <= Number(limitNumber)
}

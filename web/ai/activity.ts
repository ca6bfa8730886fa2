import { cancellation } from '../../shared/protocol/answers/errors.ts'
import { StoredChat } from './stored-chat.ts'
import { Turn } from './turn.ts'

/** Why an answer starts. `automatic` is a continuation after tool results. */
export type Cause = 'message' | 'regeneration' | 'automatic'

/** By client, because `useChat` allows a new transport at each render. */
const activities = new WeakMap<object, Map<string, Activity>>()

/** Returns the activity of a chat in a page. */
export function activityOf(client: object, chat: string): Activity {
  const chats = activities.get(client) ?? new Map<string, Activity>()
  const activity = chats.get(chat) ?? new Activity()
  activities.set(client, chats.set(chat, activity))
  return activity
}

/** Orders the starts, resumes and cancels of one chat in one page, so that each applies to the answer that the user meant. */
export class Activity {
  readonly stored = new StoredChat()
  turn = new Turn()
  /** Counts the starts. */
  starts = 0
  #cause: Cause | undefined
  /** The latest requests, while they are in flight. They never reject. */
  #starting: Promise<unknown> | undefined
  #cancelling: Promise<unknown> | undefined

  /** @throws {Error} An `AbortError` if it would continue a cancelled answer. */
  start<Result>(cause: Cause, request: () => Promise<Result>): Promise<Result> {
    if (cause !== 'automatic') this.turn = new Turn()
    if (this.turn.isCancelled) throw cancellation()
    this.starts++
    this.#cause = cause
    const result = this.#cancelling ? this.#cancelling.then(request) : request()
    const starting = Promise.allSettled([result]).then(() => {
      if (this.#starting === starting) this.#starting = undefined
    })
    this.#starting = starting
    return result
  }

  /** Waits until the backend knows of this page's earlier requests. */
  async resume(): Promise<Turn> {
    const { turn } = this
    const wasCancelled = turn.isCancelled
    await this.#starting
    await this.#cancelling
    // Another tab may have asked since.
    if (wasCancelled && turn === this.turn) this.turn = new Turn()
    return this.turn
  }

  async cancel(request: () => Promise<unknown>): Promise<void> {
    if (!this.#starting && !this.turn.isReading) {
      const { starts } = this
      // A `sendMessage({ text })` earlier in this tick reaches the transport one microtask later.
      await Promise.resolve()
      // That needs no microtask, so it came after this call.
      if (this.starts !== starts && this.#cause === 'regeneration') return
    }
    const { turn } = this
    turn.isCancelled = true
    if (this.#starting) await this.#starting
    // The request would stop the answer to a question that was sent meanwhile.
    if (turn !== this.turn) return
    const result = request()
    const cancelling = Promise.allSettled([this.#cancelling, result]).then(() => {
      if (this.#cancelling === cancelling) this.#cancelling = undefined
    })
    this.#cancelling = cancelling
    await result.catch((error: unknown) => {
      turn.isCancelled = false
      throw error
    })
    await turn.drain()
  }
}

import { addTo, deleteFrom } from '../foundation/base/set-map.ts'
import type { HistoryStore } from './store.ts'

/** Called inside a publish, so it must not read yet. It may be called several times. */
type Wake = () => void

/** The XREADs that wait for a message. They are no subscriptions, so they count neither as receivers nor as members. */
export class BlockedReads {
  readonly #store: Pick<HistoryStore, 'retain'>
  readonly #byChannel = new Map<string, Set<Wake>>()

  constructor(store: Pick<HistoryStore, 'retain'>) {
    this.#store = store
  }

  /** @param channels Byte strings that the store has just loaded. @returns A function that ends the wait. */
  add(channels: readonly string[], wake: Wake): () => void {
    const release = this.#store.retain(channels)
    for (const channel of channels) addTo(this.#byChannel, channel, wake)
    return () => {
      for (const channel of channels) deleteFrom(this.#byChannel, channel, wake)
      release()
    }
  }

  /** A channel has a new message, kept or not. */
  wake(channel: string): void {
    const readers = this.#byChannel.get(channel)
    if (readers === undefined) return
    // So that a burst of messages visits each reader once.
    this.#byChannel.delete(channel)
    for (const wake of readers) wake()
  }

  /** The log may have changed in any way. */
  wakeAll(): void {
    for (const channel of this.#byChannel.keys()) this.wake(channel)
  }
}

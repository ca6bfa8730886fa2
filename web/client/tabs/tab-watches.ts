import { bytesOfString } from '../../../shared/base/bytes.ts'
import { isError } from '../../../shared/protocol/resp/types.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Link } from '../connection/link.ts'

/** A tab's `PRESENCE WATCH` of one channel. */
interface Request {
  readonly countOnly: boolean
  isConfirmed: boolean
}

/**
 * The presence watches of a shared connection. Keys are byte strings.
 *
 * It keeps no members: each tab's `WATCH` makes the server send the snapshot again, which changes nothing for the other tabs. The
 * server lists a room if any tab wants the list.
 */
export class TabWatches<Tab> {
  readonly #link: Link
  readonly #rooms = new Map<string, Map<Tab, Request>>()

  constructor(link: Link) {
    this.#link = link
  }

  /** The channels that a tab watches. */
  keysOf(tab: Tab): string[] {
    return [...this.#rooms].flatMap(([key, tabs]) => (tabs.has(tab) ? key : []))
  }

  /** A tab watches a channel, or changes its mode. */
  add(tab: Tab, key: string, countOnly: boolean, replied: (reply: RespValue) => void): void {
    const request: Request = { countOnly, isConfirmed: false }
    this.#rooms.set(key, (this.#rooms.get(key) ?? new Map<Tab, Request>()).set(tab, request))
    this.#watch(key, (reply) => {
      if (!isError(reply)) request.isConfirmed = true
      else if (this.#rooms.get(key)?.get(tab) === request) this.remove(tab, key)
      replied(reply)
    })
  }

  /** A tab stops watching a channel. @param failed Takes the server's error, if it was asked to end the watch. */
  remove(tab: Tab, key: string, failed?: (error: RespValue) => void): void {
    const tabs = this.#rooms.get(key)
    const wasCountOnly = this.#isCountOnly(key)
    if (!tabs?.delete(tab)) return
    if (tabs.size === 0) {
      this.#rooms.delete(key)
      this.#link.send(['PRESENCE', 'UNWATCH', bytesOfString(key)], {
        replied: (reply) => isError(reply) && failed?.(reply),
      })
    } else if (!wasCountOnly && this.#isCountOnly(key)) {
      // If this fails the lists keep coming, and they have the count too.
      this.#watch(key, () => undefined)
    }
  }

  /** Takes `presence` or `unwatch`. @returns The tabs that get the push. */
  pushed(word: string, key: string): Tab[] {
    const tabs = this.#rooms.get(key)
    const confirmed = [...(tabs ?? [])].flatMap(([tab, { isConfirmed }]) =>
      isConfirmed ? [tab] : [],
    )
    if (word === 'unwatch') for (const tab of confirmed) tabs?.delete(tab)
    if (tabs?.size === 0) this.#rooms.delete(key)
    return confirmed
  }

  #watch(key: string, replied: (reply: RespValue) => void): void {
    const mode = this.#isCountOnly(key) ? ['COUNT'] : []
    this.#link.send(['PRESENCE', 'WATCH', bytesOfString(key), ...mode], { replied })
  }

  #isCountOnly(key: string): boolean {
    return [...(this.#rooms.get(key)?.values() ?? [])].every(({ countOnly }) => countOnly)
  }
}

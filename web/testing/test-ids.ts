import { byteString } from '../../shared/base/bytes.ts'
import type { Command } from '../client/imitation/commands.ts'

/** The ids of XPUBLISH that a test server has seen. It forgets none. */
export class TestIds {
  readonly #seen = new Map<string, { readonly message: string; readonly receivers: number }>()

  /** Calls `publish`, unless the id is known. @returns The reply: the receivers, or an error line. */
  once(
    { id, channel, payload }: Command<'publish'>,
    user: string | undefined,
    publish: () => number | string,
  ): number | string {
    if (id === undefined) return publish()
    const key = JSON.stringify([user, id])
    const message = JSON.stringify([channel, byteString(payload)])
    const first = this.#seen.get(key)
    if (first?.message === message) return first.receivers
    if (first) return 'KEYREUSED this id was already used for a different message'
    const reply = publish()
    if (typeof reply === 'number') this.#seen.set(key, { message, receivers: reply })
    return reply
  }
}

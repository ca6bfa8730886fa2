import { byteString } from '../../../shared/base/bytes.ts'
import type { RespMap, RespValue } from '../../../shared/protocol/resp/types.ts'

const text = (value: RespValue | undefined) =>
  value instanceof Uint8Array ? byteString(value) : null

/** A room as a watcher knows it: a snapshot and the changes after it. */
export class PresenceView {
  /** Info and state by user; undefined while the room is only counted. */
  members: Record<string, (string | null)[]> | undefined
  count: number | undefined
  /** The type of each push. */
  readonly types: string[] = []

  /** @param items Those of a `presence` push. */
  apply([, , type, count, map]: readonly RespValue[]): void {
    this.types.push(text(type) ?? '')
    this.count = count as number
    if (text(type) !== 'change') this.members = text(type) === 'snapshot' ? {} : undefined
    else if (this.members === undefined) throw new Error('a change without a snapshot')
    if (this.members === undefined) return
    for (const [name, profile] of (map as RespMap).entries) {
      const user = text(name) ?? ''
      if (profile === null) Reflect.deleteProperty(this.members, user)
      else this.members[user] = (profile as readonly RespValue[]).map(text)
    }
    const { length } = Object.keys(this.members)
    if (length !== count) throw new Error(`the count is ${this.count}, and ${length} are listed`)
  }
}

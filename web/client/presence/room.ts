import { Handle } from '../registry/handle.ts'
import type { HandleParts } from '../registry/handle.ts'
import type { SubscriptionStatus } from '../types.ts'
import type { PresenceMember, PresenceRoom } from './types.ts'
import type { Watch } from './watch.ts'

/** A `PresenceRoom`, with the methods that the registry calls. */
export class Room extends Handle {
  readonly countOnly: boolean
  readonly setState: PresenceRoom['setState']
  members: Watch['members']
  count = 0
  /** The last list, which outlasts a time in which the room is only counted. */
  #listed: NonNullable<Watch['members']> = new Map()

  constructor(parts: HandleParts, countOnly: boolean, setState: Room['setState']) {
    super(parts)
    this.countOnly = countOnly
    this.setState = setState
    if (!countOnly) this.members = this.#listed
  }

  close(): Promise<void> {
    return this.unsubscribe()
  }

  /** A removed member must not go on seeing who was there. */
  override enter(status: SubscriptionStatus): void {
    if (status === 'denied' && this.wasReady) this.update({ members: new Map(), count: 0 }, status)
    else super.enter(status)
  }

  /** Takes over the list and count of the watch, if it has them, and reports the differences. */
  update({ members, count }: Watch, status: SubscriptionStatus = 'live'): void {
    if (count === undefined || this.status === 'ended') return
    if (this.countOnly) members = undefined
    const before = this.#listed
    const joined: PresenceMember[] = []
    const changed: PresenceMember[] = []
    for (const [user, member] of members ?? []) {
      const old = before.get(user)
      if (!old) joined.push(member)
      else if (old !== member && JSON.stringify(old) !== JSON.stringify(member))
        changed.push(member)
    }
    const left = [...before.values()].filter(({ user }) => members?.has(user) === false)
    const isChanged =
      !this.wasReady ||
      count !== this.count ||
      !members !== !this.members ||
      joined.length + left.length + changed.length > 0
    if (isChanged) {
      this.#listed = members ?? before
      this.members = members
      this.count = count
    }
    super.enter(status)
    if (isChanged) this.emit('change', { joined, left, changed, members, count })
  }
}

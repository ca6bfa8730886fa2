import type { RespMap, RespValue } from '../../../shared/protocol/resp/types.ts'
import { subjectOf } from '../../../shared/protocol/subject.ts'
import { textOf } from '../subscription/pushes.ts'
import type { PresenceMember } from './types.ts'

/** One `PRESENCE WATCH`, shared by the rooms of a channel. */
export interface Watch {
  /** The mode that the server was last asked for. */
  countOnly?: boolean
  /** Undefined while the server only counts. */
  members?: ReadonlyMap<string, PresenceMember> | undefined
  /** Undefined until the snapshot or count that follows the reply. */
  count?: number | undefined
}

/** Applies a push. @param items `presence channel snapshot|change|count count members` */
export function applyPush(watch: Watch, [, , word, count, map]: readonly RespValue[]): void {
  const type = textOf(word ?? null)
  // It precedes the snapshot, which includes it.
  if (type === 'change' && watch.count === undefined) return
  const members = new Map(type === 'change' ? watch.members : [])
  for (const [name, profile] of (map as RespMap).entries) {
    const user = textOf(name)
    if (Array.isArray(profile)) {
      const [info, state] = profile.map((value: RespValue) => (value ? textOf(value) : undefined))
      const subject = subjectOf(user)?.sub ?? user
      members.set(user, { user, subject, info: info && (JSON.parse(info) as unknown), state })
    } else members.delete(user)
  }
  watch.members = type === 'count' ? undefined : members
  watch.count = Number(count)
}

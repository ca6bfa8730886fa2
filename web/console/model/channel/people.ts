import type { Follower } from './followers.ts'
import type { Member } from './members.ts'

/** One user of a channel. Each source is a partial list, so any of them may lack the user. */
export interface Person {
  readonly user: string
  readonly sessions: number | undefined
  readonly followers: readonly Follower[]
  readonly member: Member | undefined
}

/** Lists each user once: followers that are behind, then members, then the rest. */
export function mergePeople(
  sessions: ReadonlyMap<string, number>,
  followers: readonly Follower[],
  members: readonly Member[],
): Person[] {
  const behind = followers.filter(({ state }) => state !== 'live')
  const users = [...behind, ...members, ...followers].map(({ user }) => user)
  return [...new Set([...users, ...sessions.keys()])].map((user) => ({
    user,
    sessions: sessions.get(user),
    followers: followers.filter((follower) => follower.user === user),
    member: members.find((member) => member.user === user),
  }))
}

import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Answer } from '../answers.ts'
import { fieldsOf, listOf, recordOf } from '../reply.ts'

/** Each gateway lists this many, so a longer merged list could skip followers. */
const LISTED = 100

const STATES = ['live', 'behind', 'gap']

export interface Follower {
  readonly id: string
  readonly user: string
  readonly gateway: string
  readonly state: string
  /** Kept messages that are not queued for it yet. */
  readonly lag: number
  readonly lagMs: number
  readonly queuedBytes: number
}

interface Followers {
  readonly total: number
  readonly behind: number
  /** Most lag first. */
  readonly listed: readonly Follower[]
}

/** Merges the gateways' replies to RESPCAST FOLLOWERS. */
export function mergeFollowers(answers: readonly Answer[]): Followers {
  const sum = (name: string): number =>
    answers.reduce((total, { reply }) => total + Number(fieldsOf(reply)(name)), 0)
  const all = answers.flatMap(({ gateway, reply }) =>
    listOf(recordOf(reply).get('followers')).map((each) => readFollower(each, gateway.name)),
  )
  all.sort(
    (one, other) =>
      STATES.indexOf(other.state) - STATES.indexOf(one.state) ||
      other.lag - one.lag ||
      other.queuedBytes - one.queuedBytes,
  )
  return { total: sum('total'), behind: sum('behind'), listed: all.slice(0, LISTED) }
}

function readFollower(record: RespValue, gateway: string): Follower {
  const text = fieldsOf(record)
  return {
    id: text('id'),
    user: text('user'),
    gateway,
    state: text('state'),
    lag: Number(text('lag')),
    lagMs: Number(text('lag-ms')),
    queuedBytes: Number(text('omem')),
  }
}

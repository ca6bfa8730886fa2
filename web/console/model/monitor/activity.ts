import { byteString } from '../../../../shared/base/bytes.ts'
import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { SubscriptionKind } from '../../../client/types.ts'
import { sumCounts } from '../answers.ts'
import { bytesOf, countsOf, fieldsOf, listOf, recordOf } from '../reply.ts'

/** Length of the server's window of measurement. Milliseconds. */
export const WINDOW_MS = 2_000

const RANKED = 10

/** As many as one gateway lists. */
const LISTED_USERS = 200

/** Traffic of a channel, per second. */
interface Rates {
  readonly messages: number
  readonly deliveries: number
  readonly bytes: number
}

/** A client of a ranking. Bytes in and out are per second. */
export interface RankedClient {
  readonly id: string
  readonly user: string
  readonly bytesIn: number
  readonly bytesOut: number
  readonly queuedBytes: number
}

/** Answer of RESPCAST TOP. */
interface Top {
  readonly isSampled: boolean
  readonly channels: readonly (Rates & {
    readonly kind: SubscriptionKind
    readonly name: Uint8Array
  })[]
  readonly clients: readonly RankedClient[]
  readonly slow: readonly RankedClient[]
}

/** Answer of RESPCAST CHANNEL. */
interface ChannelActivity {
  /** Undefined until the server has measured. */
  readonly rates: Rates | undefined
  readonly isSampled: boolean
  readonly subscribers: number
  readonly userCount: number
  /** False if it is a lower bound: users beyond the gateways' lists cannot be told apart. */
  readonly isUserCountExact: boolean
  /** Subscribers by user, for the users with the most. */
  readonly users: ReadonlyMap<string, number>
}

/** The kind of subscription that a word names; a channel by default. */
export function kindOf(word: string | null): SubscriptionKind {
  return word === 'pattern' || word === 'shard' ? word : 'channel'
}

/** Merges the gateways' replies to RESPCAST TOP; undefined until one has measured. */
export function readTop(replies: readonly RespValue[]): Top | undefined {
  const secondsOf = (reply: RespValue): number => Number(fieldsOf(reply)('span-ms')) / 1000
  const measured = replies.filter((reply) => secondsOf(reply) > 0)
  if (measured.length === 0) return undefined
  const all = <Item>(name: string, read: (item: RespValue, seconds: number) => Item): Item[] =>
    measured.flatMap((reply) =>
      listOf(recordOf(reply).get(name)).map((each) => read(each, secondsOf(reply))),
    )
  const channels = new Map<string, Top['channels'][number]>()
  for (const each of all('channels', readRankedChannel)) {
    const key = `${each.kind} ${byteString(each.name)}`
    const other = channels.get(key)
    channels.set(key, other ? { ...each, ...mergeRates(each, other) } : each)
  }
  return {
    isSampled: measured.some((reply) => fieldsOf(reply)('sampled') === '1'),
    channels: ranked([...channels.values()], (each) => each.deliveries),
    clients: ranked(all('clients', readClient), (each) => each.bytesIn + each.bytesOut),
    slow: ranked(all('slow', readClient), (each) => each.queuedBytes),
  }
}

/** The rates of one channel on two gateways. Both receive the same messages, and deliver them to different subscribers. */
export function mergeRates(one: Rates, other: Rates): Rates {
  return {
    messages: Math.max(one.messages, other.messages),
    bytes: Math.max(one.bytes, other.bytes),
    deliveries: one.deliveries + other.deliveries,
  }
}

function ranked<Item>(items: Item[], scoreOf: (item: Item) => number): readonly Item[] {
  return items.sort((one, other) => scoreOf(other) - scoreOf(one)).slice(0, RANKED)
}

function readRankedChannel(record: RespValue, seconds: number): Top['channels'][number] {
  return {
    ...readRates(record, seconds),
    kind: kindOf(fieldsOf(record)('kind')),
    name: bytesOf(recordOf(record).get('name')),
  }
}

/** Merges the gateways' replies to RESPCAST CHANNEL; undefined if none responded. */
export function mergeChannel(replies: readonly RespValue[]): ChannelActivity | undefined {
  if (replies.length === 0) return undefined
  const all = replies.map(readChannel)
  const rates = all.flatMap((each) => each.rates ?? [])
  // A gateway without subscribers measures zero, whatever the traffic.
  const isMeasured = rates.length > 0 && all.every((each) => each.rates || each.subscribers === 0)
  const users = [...sumCounts(all.map((each) => each.users))]
  return {
    rates: isMeasured ? rates.reduce(mergeRates) : undefined,
    isSampled: all.some((each) => each.isSampled),
    subscribers: all.reduce((sum, each) => sum + each.subscribers, 0),
    userCount: Math.max(users.length, ...all.map((each) => each.userCount)),
    isUserCountExact:
      all.filter((each) => each.userCount > 0).length < 2 ||
      all.every((each) => each.userCount === each.users.size),
    users: new Map(users.sort((one, other) => other[1] - one[1]).slice(0, LISTED_USERS)),
  }
}

function readChannel(reply: RespValue): Omit<ChannelActivity, 'isUserCountExact'> {
  const text = fieldsOf(reply)
  const seconds = Number(text('span-ms')) / 1000
  return {
    rates: seconds === 0 ? undefined : readRates(reply, seconds),
    isSampled: text('sampled') === '1',
    subscribers: Number(text('subscribers')),
    userCount: Number(text('user-count')),
    users: countsOf(recordOf(reply).get('users')),
  }
}

function readRates(record: RespValue, seconds: number): Rates {
  const text = fieldsOf(record)
  const rate = (name: string): number => Number(text(name)) / seconds
  return { messages: rate('messages'), deliveries: rate('deliveries'), bytes: rate('bytes') }
}

function readClient(record: RespValue, seconds: number): RankedClient {
  const text = fieldsOf(record)
  return {
    id: text('id'),
    user: text('user'),
    bytesIn: Number(text('bytes-in')) / seconds,
    bytesOut: Number(text('bytes-out')) / seconds,
    queuedBytes: Number(text('omem')),
  }
}

import type { RespValue } from '../../../../shared/resp/types.ts'
import type { SubscriptionKind } from '../../../client/index.ts'
import { bytesOf, countsOf, fieldsOf, listOf, recordOf } from '../reply.ts'

/** Length of the server's window of measurement. Milliseconds. */
export const WINDOW_MS = 2_000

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
  /** Subscribers by user, for the users with the most. */
  readonly users: ReadonlyMap<string, number>
}

/** The kind of subscription that a word names; a channel by default. */
export function kindOf(word: string | null): SubscriptionKind {
  return word === 'pattern' || word === 'shard' ? word : 'channel'
}

/** Reads the reply of RESPCAST TOP; undefined until the server has measured. */
export function readTop(reply: RespValue): Top | undefined {
  const text = fieldsOf(reply)
  const seconds = Number(text('span-ms')) / 1000
  if (seconds === 0) return undefined
  const list = (name: string): readonly RespValue[] => listOf(recordOf(reply).get(name))
  return {
    isSampled: text('sampled') === '1',
    channels: list('channels').map((each) => ({
      ...readRates(each, seconds),
      kind: kindOf(fieldsOf(each)('kind')),
      name: bytesOf(recordOf(each).get('name')),
    })),
    clients: list('clients').map((each) => readClient(each, seconds)),
    slow: list('slow').map((each) => readClient(each, seconds)),
  }
}

/** Reads the reply of RESPCAST CHANNEL. */
export function readChannel(reply: RespValue): ChannelActivity {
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

import { bytesOfString, utf8Bytes } from '../../../shared/base/bytes.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Command } from '../imitation/commands.ts'
import { field, has, percentEncoded, refusalOf, type EventData } from './http-format.ts'

/** One PRESENCE WATCH. The channel is a byte string. */
export type Watch = readonly [channel: string, isCountOnly: boolean]

/** The query parameters of watches. The last watch of a channel sets its mode. */
export function watchQuery(watches: readonly Watch[]): string[] {
  return [...new Map(watches)].map(
    ([channel, isCountOnly]) => `presence${isCountOnly ? '-count' : ''}=${percentEncoded(channel)}`,
  )
}

/** Translates the data of a `presence` event into its push. */
export function presencePush(data: EventData): RespValue {
  const { members } = data as EventData & { members: Record<string, EventData | null> }
  const entries = Object.entries(members).map(
    ([user, profile]) => [utf8Bytes(user), profile && profileOf(profile)] as const,
  )
  const head = ['presence', field(data, 'channel'), field(data, 'type')]
  return {
    type: 'push',
    items: [
      ...head.map((text) => bytesOfString(text)),
      Number(data['count']),
      { type: 'map', entries },
    ],
  }
}

function profileOf(data: EventData): RespValue {
  return ['info', 'state'].map((name) =>
    has(data, name) ? bytesOfString(field(data, name)) : null,
  )
}

/** Translates PRESENCE SET into the part of a URL that follows `/presence`. */
export function stateTarget({ channel, ttlMs, ifUnset }: Command<'setState'>): string {
  const query = [...(ttlMs === undefined ? [] : [`ttlMs=${ttlMs}`]), ...(ifUnset ? ['nx'] : [])]
  return `/${percentEncoded(channel)}${query.length > 0 ? '?' : ''}${query.join('&')}`
}

/** Translates the response of `POST /presence` into the reply of PRESENCE SET. @throws If its body is not the expected JSON. */
export async function stateReply(response: Response): Promise<RespValue> {
  if (response.status === 204) return 'OK'
  if (response.ok) return ((await response.json()) as { set: boolean }).set ? 'OK' : null
  const { status, code, message } = await refusalOf(response)
  // The route exists only on a server that has a rule.
  const isMissing = status === 404 && code !== 'NOPRESENCE'
  const line = isMissing ? 'NOPRESENCE the server has no presence endpoint' : `${code} ${message}`
  return { type: 'error', message: line }
}

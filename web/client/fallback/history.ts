import { bytesOfString } from '../../../shared/base/bytes.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Command } from '../imitation/commands.ts'
import { rangeEntry } from '../imitation/replies.ts'
import { percentEncoded, recordedOf, refusalOf, type EventData } from './http-format.ts'

type Read = Command<'range' | 'position'>

/** Translates XPOSITION, XRANGE or XREVRANGE into the part of a URL that follows `/history`. */
export function historyTarget(command: Read): string {
  if (command.type === 'position') return ''
  const { channel, start, end, count, isReversed, hasTime, isStrict } = command
  const query = [`start=${percentEncoded(start)}`, `end=${percentEncoded(end)}`]
  if (!isReversed) query.push('order=asc')
  query.push(`count=${count}`)
  if (hasTime) query.push('time')
  if (isStrict) query.push('strict')
  return `/${percentEncoded(channel)}?${query.join('&')}`
}

/** Translates the response into the command's reply. @throws If its body is not the expected JSON. */
export async function historyReply(response: Response): Promise<RespValue> {
  if (!response.ok) {
    const { status, code, message } = await refusalOf(response)
    // The route exists only on a server that has a rule.
    const isMissing = status === 404 && code !== 'NOHISTORY'
    const line = isMissing ? 'NOHISTORY the server has no history endpoint' : `${code} ${message}`
    return { type: 'error', message: line }
  }
  const { position, messages } = (await response.json()) as {
    position: string
    messages?: readonly EventData[]
  }
  return messages?.map((data) => rangeEntry(recordedOf(data))) ?? bytesOfString(position)
}

import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { fieldsOf } from '../../upstream/replies.ts'

/** Bytes that the upstream should let a gateway have waiting, at least: a second of messages at full speed. */
const ENOUGH_BYTES = 134_217_728

/**
 * Judges `client-output-buffer-limit` of the upstream: it ends a gateway's subscriber link that reads too slowly for a moment, and
 * the messages of all its clients are lost then.
 *
 * @param reply Of CONFIG GET client-output-buffer-limit maxmemory.
 * @returns A sentence, if another setting is better.
 */
export function adviceOnOutputLimit(reply: RespValue): string | undefined {
  const settings = fieldsOf(reply)
  // The buffer counts against maxmemory, so in a small upstream it would make the application's writes fail.
  const maxmemory = Number(settings.get('maxmemory'))
  if (maxmemory > 0 && maxmemory < 4 * ENOUGH_BYTES) return undefined
  const limit = /\bpubsub (\d+) (\d+) (\d+)/.exec(settings.get('client-output-buffer-limit') ?? '')
  if (limit === null) return undefined
  const [hard = 0, soft = 0] = limit.slice(1).map(Number)
  const isEnough = (bytes: number): boolean => bytes === 0 || bytes >= ENOUGH_BYTES
  if (isEnough(hard) && isEnough(soft)) return undefined
  return (
    `client-output-buffer-limit of the upstream is '${limit[0]}': a gateway that stalls briefly is disconnected and loses messages. ` +
    "On the upstream, run: CONFIG SET client-output-buffer-limit 'pubsub 256mb 128mb 60'"
  )
}

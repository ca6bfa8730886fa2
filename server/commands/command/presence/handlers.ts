import { shown } from '../../../foundation/base/log.ts'
import {
  isStateTtl,
  MAX_STATE_BYTES,
  NOT_MEMBER,
  STATE_TTL_RANGE,
  UNAVAILABLE,
  type ScanPage,
  type StateWrite,
} from '../../../presence/store.ts'
import type { ErrorLine, ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { parseInteger, textsFrom } from '../arguments.ts'
import type { CommandContext, Handler } from '../context.ts'
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../error-texts.ts'
import { stateMemoryError } from '../guards/upstream-memory.ts'
import { answerWhenKnown } from '../when-known.ts'
import { inSlices } from '../slices.ts'

export const WATCH_NEEDS_RESP3 = 'ERR PRESENCE WATCH needs RESP3'

const MAX_COUNTED_ROOMS = 1_000
const DEFAULT_SCAN_COUNT = 100
const MAX_SCAN_COUNT = 500

function ruleError({ server }: CommandContext, rooms: readonly string[]): ErrorLine | undefined {
  const room = rooms.find((name) => !server.presence.hasRule(name))
  return room === undefined ? undefined : `NOPRESENCE no presence rule matches '${shown(room)}'`
}

/** PRESENCE WATCH channel [COUNT]. The snapshot follows the reply. */
export const watch: Handler = (context, request) => {
  const { client, reply, server } = context
  const { store, watchers } = server.presence
  const room = request.text(2)
  const isCountOnly = request.count === 4 && request.text(3).toLowerCase() === 'count'
  if (request.count > 3 && !isCountOnly) return reply.error(SYNTAX_ERROR)
  if (client.protocol !== 3) return reply.error(WATCH_NEEDS_RESP3)
  const error = ruleError(context, [room])
  if (error !== undefined) return reply.error(error)
  if (!store.isAvailable) return reply.error(UNAVAILABLE)
  watchers.add(client, room, isCountOnly, client.identity.user.name)
  reply.ok()
}

/** PRESENCE UNWATCH [channel ...]. */
export const unwatch: Handler = (context, request) => {
  const { client, server } = context
  const rooms =
    request.count > 2 ? textsFrom(request, 2) : [...client.subscriptions.names('watch').keys()]
  return inSlices(context, rooms.length, ({ reply }, from, to) => {
    for (const room of rooms.slice(from, to)) server.broker.unsubscribe('watch', client, room)
    if (to === rooms.length) reply.ok()
    return true
  })
}

/** As in SET, an option may repeat, and the last PX counts. */
function readSetOptions(request: Request): Omit<StateWrite, 'state'> | ErrorLine {
  let ttlMs: number | undefined
  let onlyIfUnset = false
  for (let at = 4; at < request.count; at++) {
    const option = request.text(at).toLowerCase()
    if (option === 'nx') onlyIfUnset = true
    else if (option === 'px' && ++at < request.count) {
      ttlMs = parseInteger(request.text(at))
      if (ttlMs === undefined || !isStateTtl(ttlMs)) return `ERR PX must be ${STATE_TTL_RANGE}`
    } else return SYNTAX_ERROR
  }
  return { ttlMs, onlyIfUnset }
}

/** PRESENCE SET channel state [PX ms] [NX]. The member is the session's user, on whichever connection it subscribed. */
export const set: Handler = (context, request) => {
  const { client, reply, server } = context
  const { token, user } = client.identity
  const room = request.text(2)
  const options = readSetOptions(request)
  if (typeof options === 'string') return reply.error(options)
  const error = ruleError(context, [room])
  if (error !== undefined) return reply.error(error)
  if (request.length(3) > MAX_STATE_BYTES) {
    return reply.error(`ERR state is larger than ${MAX_STATE_BYTES} bytes`)
  }
  if (token === undefined) return reply.error(NOT_MEMBER)
  const write = { ...options, state: request.text(3) }
  const full = stateMemoryError(context, room, write)
  if (full !== undefined) return reply.error(full)
  const result = server.presence.store.setState(room, user.name, write)
  return answerWhenKnown(context, result, (to, isSet) => (isSet ? to.ok() : to.null()))
}

/** PRESENCE COUNT channel [channel ...]. */
export const count: Handler = (context, request) => {
  const { reply, server } = context
  if (request.count - 2 > MAX_COUNTED_ROOMS) {
    return reply.error(`ERR at most ${MAX_COUNTED_ROOMS} channels in one PRESENCE COUNT`)
  }
  const rooms = textsFrom(request, 2)
  const error = ruleError(context, rooms)
  if (error !== undefined) return reply.error(error)
  return answerWhenKnown(context, server.presence.store.count(rooms), (to, counts) => {
    to.array(counts.length)
    for (const one of counts) to.integer(one)
  })
}

/** PRESENCE SCAN channel cursor [COUNT n]. */
export const scan: Handler = (context, request) => {
  const { reply, server } = context
  const [room = '', cursor = '', option = 'count', text = `${DEFAULT_SCAN_COUNT}`] = textsFrom(
    request,
    2,
  )
  if (![4, 6].includes(request.count) || option.toLowerCase() !== 'count') {
    return reply.error(SYNTAX_ERROR)
  }
  if (!/^\d{1,19}$/.test(cursor)) return reply.error('ERR invalid cursor')
  const wanted = parseInteger(text)
  if (wanted === undefined) return reply.error(NOT_AN_INTEGER)
  const error = wanted < 1 ? SYNTAX_ERROR : ruleError(context, [room])
  if (error !== undefined) return reply.error(error)
  const page = server.presence.store.scan(room, cursor, Math.min(wanted, MAX_SCAN_COUNT))
  return answerWhenKnown(context, page, writePage)
}

/** As HSCAN: the cursor, then each user followed by its info and state. */
function writePage(reply: ReplyWriter, { cursor, members }: ScanPage): void {
  reply.array(2)
  reply.bulk(cursor)
  const mark = reply.mark()
  reply.array(2 * members.length)
  for (const [user, { info, state }] of members) {
    reply.bulk(user)
    reply.array(2)
    for (const value of [info, state]) {
      if (value === undefined) reply.null()
      else reply.bulk(value)
    }
  }
  reply.allowCompression(mark)
}

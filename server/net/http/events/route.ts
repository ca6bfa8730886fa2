import { Duplex } from 'node:stream'
import { isError } from '../../../../shared/protocol/resp/types.ts'
import type { Caller } from '../../transport/caller.ts'
import { EventSink } from '../../transport/event-sink.ts'
import { EventStream, type EventStreamHost } from '../../transport/event-stream.ts'
import type { KeepAlive } from '../../transport/keep-alive.ts'
import type { ClientRoute, Exchange } from '../client-routes/route.ts'
import { closedRefusal, type Entrance } from '../access/entrance.ts'
import { carrierOf } from './carrier.ts'
import { EVENT_HEADERS } from './retry.ts'
import { badRequest, failureOf, failureOfReply, type Failure } from '../failure.ts'
import { readFollows } from '../history/follow-query.ts'
import { queryOf, readParameters } from '../history/query.ts'
import type { HttpHost } from '../http-host.ts'
import { EVENTS } from '../openapi.ts'
import { percentDecoded } from '../percent.ts'
import { presenceComments, readWatches } from '../presence/stream.ts'
import { withHeaders } from '../reply-headers.ts'

/** Time after which an EventSource comes back by itself, in ms; the close event of a stream may say otherwise. */
const RETRY_MS = 3_000

/** Opens a stream that follows channels. Clients treat a stream without it as failed. */
const FOLLOWING = ': following\n'

/** EventSource polyfills send one of these instead of `Last-Event-ID`, which would need a CORS preflight. */
const ID_PARAMETERS = ['lastEventId', 'evs_last_event_id'] as const

/** The names that a stream subscribes to, as byte strings. */
export interface EventNames {
  readonly channels: readonly string[]
  readonly patterns: readonly string[]
}

/**
 * Reads `channel=` and `pattern=`, each any number of times, from a query string. With `login`, `follow=` or a watch, none is needed.
 *
 * @returns The reason why it cannot be served, as a sentence for the peer.
 */
export function readEventNames(query: string): EventNames | string {
  const channels: string[] = []
  const patterns: string[] = []
  const parts = query.split('&')
  for (const part of parts) {
    const [, field, encoded = ''] = /^(channel|pattern)=(.*)$/s.exec(part) ?? []
    if (field === undefined) continue
    const name = percentDecoded(encoded, true)
    if (name === undefined) return `invalid percent-encoding in ${field}`
    if (field === 'channel') channels.push(name)
    else patterns.push(name)
  }
  return channels.length + patterns.length > 0 ||
    parts.some((part) => /^(login=?$|(follow|presence|presence-count)=)/.test(part))
    ? { channels, patterns }
    : 'at least one channel, pattern, follow or presence is required'
}

export interface EventsEntrance extends Entrance<
  EventStreamHost &
    Pick<HttpHost, 'broker' | 'brokerStatus' | 'history' | 'presence' | 'scheduler' | 'sharedClock'>
> {
  readonly keepAlive: KeepAlive
}

interface StreamRequest {
  /** The commands that subscribe it, as byte strings. */
  readonly commands: readonly (readonly string[])[]
  readonly isFollowing: boolean
  readonly reportsProgress: boolean
}

/** `GET <path>?channel=…&pattern=…&follow=…&presence=…`: their messages and members as server-sent events. */
export function eventsRoutes(entrance: EventsEntrance, path: string): ClientRoute[] {
  const route: ClientRoute<StreamRequest> = {
    kind: 'stream',
    url: path,
    operation: EVENTS,
    parse: ({ url, headers }) =>
      readStreamRequest(queryOf(url), headers['last-event-id']?.toString()),
    serve: (input, exchange) => serve(entrance, input, exchange),
  }
  return [route]
}

function readStreamRequest(query: string, idHeader: string | undefined): StreamRequest | Failure {
  const names = readEventNames(query)
  if (typeof names === 'string') return badRequest(names)
  const follows = readResumedFollows(query, idHeader)
  if (typeof follows === 'string') return badRequest(follows)
  const watches = readWatches(query)
  if (typeof watches === 'string') return badRequest(watches)
  // Watches come first, so that a request with a rejected watch never makes its user a member.
  const commands = [
    ...watches.map((args) => ['PRESENCE', ...args]),
    ['SUBSCRIBE', ...names.channels],
    ['PSUBSCRIBE', ...names.patterns],
    ...follows.map((args) => ['XSUBSCRIBE', ...args]),
  ].filter((command) => command.length > 1)
  return {
    commands,
    isFollowing: follows.length > 0,
    reportsProgress: /(^|&)progress=?(&|$)/.test(query),
  }
}

/** Reads the follows with the last event id of the header, or else of the query string. */
function readResumedFollows(query: string, idHeader = ''): ReturnType<typeof readFollows> {
  if (idHeader !== '') return readFollows(query, idHeader)
  const read = readParameters(query, ID_PARAMETERS, ID_PARAMETERS)
  // A stream that follows nothing ignores the id, even a malformed one.
  if (typeof read === 'string') return readFollows(query).length > 0 ? read : []
  // A polyfill appends its id to a URL that may already have one.
  const ids = ID_PARAMETERS.flatMap((name) => read[name]?.findLast((id) => id !== '') ?? [])
  return readFollows(query, ids[0])
}

async function serve(
  { core, keepAlive, tracing, waiting }: EventsEntrance,
  { commands, isFollowing, reportsProgress }: StreamRequest,
  { request, reply, caller }: Exchange,
): Promise<Failure | undefined> {
  const { socket } = request.raw
  const carrier = carrierOf(request.raw)
  const { client } = caller
  const { sink } = client.output
  // Events bypass the response object, and under `inject` there is nothing else.
  if (!(sink instanceof EventSink && carrier instanceof Duplex)) {
    return badRequest('an event stream requires a real connection')
  }
  const join = (): Promise<Failure | undefined> => subscribe(caller, commands)
  const failure = await (tracing?.step('subscribe', request, join) ?? join())
  if (failure) return failure
  const { raw } = reply
  reply.hijack()
  for (const [name, value] of Object.entries(withHeaders(reply, EVENT_HEADERS).getHeaders())) {
    if (value !== undefined) raw.setHeader(name, value)
  }
  // The end of the connection ends the stream: chunks would need a header of their own for each client.
  raw.removeHeader('transfer-encoding')
  // Left alone, the runtime corks the socket until the next tick, and events, which bypass its stream, would overtake the head.
  carrier.cork()
  raw.writeHead(200)
  const comments = presenceComments(client, core.presence)
  raw.write(`retry: ${RETRY_MS}\n${isFollowing ? FOLLOWING : ''}${comments}\n`)
  carrier.uncork()
  // An HTTP/2 connection also carries the application's requests, so it keeps its settings.
  if (carrier === socket) socket.setTimeout(0).setNoDelay(true)
  waiting?.release(socket)
  tracing?.endRequest(request, reply)
  const stream = new EventStream(core, client, sink)
  stream.reportsProgress = reportsProgress
  carrier.once('close', keepAlive.remove.bind(keepAlive, stream))
  stream.open(keepAlive)
  return undefined
}

async function subscribe(
  caller: Caller,
  commands: StreamRequest['commands'],
): Promise<Failure | undefined> {
  for (const command of commands) {
    const reply = await caller.call(...command)
    if (isError(reply) && !caller.client.closed) return failureOfReply(reply.message)
  }
  return caller.client.closed ? failureOf(closedRefusal(caller.client)) : undefined
}

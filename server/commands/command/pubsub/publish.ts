import { GENERATED_ID_PREFIX } from '../../../../shared/protocol/retry-window.ts'
import type { Client } from '../../../access/client/client.ts'
import { PublishesInFlight } from '../../../access/client/in-flight.ts'
import type { Gate } from '../../../core/delivery/gates.ts'
import { payloadOf, type Payload } from '../../../core/delivery/segment.ts'
import type { Verdict } from '../../../hook/verdict.ts'
import type { Message, PublishSpace } from '../../../core/pubsub/registry.ts'
import type { ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { NOT_PUBLISHED } from '../../../fleet/broker/answer.ts'
import type { PublishAnswer } from '../../../fleet/broker/broker.ts'
import { digestOf, idLimitsOf, logEvictedIds, type Once } from '../../../fleet/broker/once/once.ts'
import type { CommandContext, Handler, Services } from '../context.ts'
import { pipelineStep } from '../guards/pipeline.ts'
import type { Command } from '../table.ts'
import { changedPayload } from './page-payload.ts'
import { idError, PublishRequest } from './publish-request.ts'

/** The message of PUBLISH. Its bytes lie in the request; a buffer is made only if one has to be kept. */
export class RequestPayload implements Payload {
  readonly length: number
  readonly #request: Request
  #kept: Buffer | undefined

  constructor(request: Request) {
    this.#request = request
    this.length = request.length(request.count - 1)
  }

  copy(target: Buffer, at: number): void {
    this.#request.copy(this.#request.count - 1, target, at)
  }

  kept(): Buffer {
    return (this.#kept ??= this.#request.kept(this.#request.count - 1))
  }
}

/** Bytes of messages to subscribers that are as much work as a command is at least. Subscribers share most of it. */
const DELIVERED_BYTES_PER_WORK = 65_536

/** The reply of a PUBLISH that the upstream answers later, while its client goes on to publish. */
class LaterAnswer {
  readonly #client: Client
  readonly #server: Services
  readonly #command: Command
  readonly #reply: ReplyWriter
  readonly #payloadBytes: number
  readonly #counts: (() => boolean) | undefined
  /** Undefined where CLIENT REPLY drops the reply. */
  #place: Gate | undefined

  /** @param counts Reports whether a receiver count is that of a new message; by default it is. */
  constructor(context: CommandContext, payloadBytes: number, counts?: () => boolean) {
    this.#counts = counts
    this.#client = context.client
    this.#server = context.server
    this.#command = context.command
    this.#reply = context.laterReply
    this.#payloadBytes = payloadBytes
  }

  /** Keeps the place of the reply, and counts the message as under way. */
  begin(): void {
    const client = this.#client
    if (!client.isSilent) this.#place = client.output.reserve()
    client.inFlight ??= new PublishesInFlight()
    client.inFlight.add(this.#payloadBytes)
  }

  readonly done = (answer: PublishAnswer): void => {
    const reply = this.#reply
    reply.begin(this.#client.protocol)
    if (typeof answer === 'number') {
      if (this.#counts?.() !== false)
        countPublished(this.#client, this.#server, answer, this.#payloadBytes)
      reply.integer(answer)
    } else {
      this.#command.failedCalls++
      reply.error(answer)
    }
    if (this.#place) this.#client.output.fill(this.#place, reply)
    this.#client.inFlight?.remove(this.#payloadBytes)
  }
}

/** Counts a message that was published, and the work of giving it to its receivers. */
export function countPublished(
  client: Client,
  { counters }: Pick<Services, 'counters'>,
  receivers: number,
  payloadBytes: number,
): void {
  if (receivers > 0) {
    client.work += Math.floor((receivers * payloadBytes) / DELIVERED_BYTES_PER_WORK)
  }
  counters.messagesPublished++
}

function takeVerdict(request: Request): Verdict | undefined {
  if (!(request instanceof PublishRequest)) return undefined
  request.isVerdictTaken = true
  return request.verdict
}

/** The message of a publishing command. Its sender comes from the verified token, never from the request or a hook. */
export function messageOf(client: Client, space: PublishSpace, request: Request): Message {
  const { identity } = client
  const sender = identity.token && identity.user.name
  const replacement = changedPayload(client, request)
  const payload = replacement ? payloadOf(replacement) : new RequestPayload(request)
  return { space, key: request.name(request.count - 2), payload, sender }
}

/** PUBLISH and SPUBLISH. */
export function publish(space: PublishSpace): Handler {
  return (context, request) => {
    const { client, server, reply } = context
    const instead = client.identity.token && takeVerdict(request)?.answer
    if (instead !== undefined) return instead === 0 ? reply.integer(0) : reply.error(instead)
    const message = messageOf(client, space, request)
    const answer = context.prepared?.answerTo(request) ?? send(context, message)
    if (typeof answer === 'number') {
      countPublished(client, server, answer, message.payload.length)
      reply.integer(answer)
    } else if (answer !== undefined) reply.error(answer)
  }
}

type Sender = Pick<CommandContext, 'client' | 'server'>

function onceOf({ client, server }: Sender, request: Request, instead: Once['instead']): Once {
  const own = request instanceof PublishRequest ? request : undefined
  const part = own?.part
  const id = request.text(1)
  return {
    user: client.identity.user.name,
    id,
    isGuest: client.isGuest,
    // A token must not get a second quota.
    isGenerated: !client.identity.token && id.startsWith(GENERATED_ID_PREFIX),
    digest:
      part?.digest ??
      digestOf([request.bytes(request.count - 2), request.bytes(request.count - 1)]),
    index: part?.index ?? 0,
    hasMore: own?.hasMore,
    instead,
    limits: idLimitsOf(server.config, client.origin.transport === 'api'),
    nowMs: server.clock.monotonicMs(),
    isRepeat: false,
    evicted: 0,
    lostMs: undefined,
  }
}

/** Reports whether an XPUBLISH has a first reply. It publishes nothing. */
export function isRepeat(sender: Sender, request: Request): Promise<boolean> {
  const once = onceOf(sender, request, NOT_PUBLISHED)
  const message = messageOf(sender.client, 'channel', request)
  return new Promise((resolve) => {
    const done = (): void => resolve(once.isRepeat)
    if (sender.server.broker.publishOnce(message, once, done) !== undefined) done()
  })
}

/** XPUBLISH. The id is checked even if the hook has rejected the message or failed, because an earlier attempt may have passed. */
export const xpublish: Handler = (context, request) => {
  const { client, server, reply } = context
  const { broker, config, counters } = server
  const error = idError(config, request)
  if (error !== undefined) return reply.error(error)
  const own = request instanceof PublishRequest ? request : undefined
  const message = messageOf(client, 'channel', request)
  const once = onceOf(context, request, takeVerdict(request)?.answer)
  const isNew = (): boolean => !once.isRepeat && once.instead === undefined
  const step = pipelineStep(client, request, once)
  const note = (answered: PublishAnswer): void => {
    step?.(answered)
    if (own) own.isRepeat = once.isRepeat
    counters.publishRepeats += Number(once.isRepeat)
    counters.publishIdsEvicted += once.evicted
    logEvictedIds(server.peerLog, once)
  }
  const later = new LaterAnswer(context, message.payload.length, isNew)
  const answer = broker.publishOnce(message, once, (answered) => {
    note(answered)
    later.done(answered)
  })
  if (answer === undefined) return later.begin()
  note(answer)
  if (typeof answer === 'string') return reply.error(answer)
  if (isNew()) countPublished(client, server, answer, message.payload.length)
  reply.integer(answer)
}

/** XCHECK: 1 if the hook has passed the message, and 0 if it was not asked or has dropped it. */
export const xcheck: Handler = ({ client, server, reply }, request) => {
  const verdict = takeVerdict(request)
  if (!verdict)
    for (const { health } of server.hooks.all) health.noteBlocked(client.identity.user.name)
  const answer = idError(server.config, request) ?? (verdict ? (verdict.answer ?? 1) : 0)
  if (typeof answer === 'string') reply.error(answer)
  else reply.integer(answer)
}

/** @returns The answer; undefined if it comes later, into its place in the output. */
function send(context: CommandContext, message: Message): PublishAnswer | undefined {
  const later = new LaterAnswer(context, message.payload.length)
  const answer = context.server.broker.publish(message, later.done)
  if (answer === undefined) later.begin()
  return answer
}

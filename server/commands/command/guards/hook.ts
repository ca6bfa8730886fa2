import { isUtf8 } from 'node:buffer'
import { networkOf, splitAddress } from '../../../foundation/base/addresses.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import { digestOf } from '../../../fleet/broker/once/once.ts'
import type { Client } from '../../../access/client/client.ts'
import type { Hook } from '../../../hook/hook.ts'
import { failure } from '../../../hook/verdict.ts'
import type { PublishHookMessage } from '../../../../shared/protocol/hook/publish-hook.ts'
import { withoutProof } from '../../../../shared/protocol/socket-proof.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import type { CommandContext } from '../context.ts'
import { hasId, idError, PublishRequest } from '../pubsub/publish-request.ts'
import { isRepeat } from '../pubsub/publish.ts'
import type { Command } from '../table.ts'

export type Session = Pick<CommandContext, 'client' | 'server'>

/** After this many timeouts in one pipeline or batch, its other messages for that hook fail without a call. */
const MAX_TIMEOUTS_IN_A_ROW = 3

/** The timeouts in a row since a client's last input. */
interface Timeouts {
  readonly hook: Hook
  readonly bytesIn: number
  readonly count: number
  /** Monotonic milliseconds at which they stop counting. */
  readonly untilMs: number
}

const timeouts = new WeakMap<Client, Timeouts>()

/** The hook that has yet to decide about a publishing command. Only messages of token sessions have one. */
export function hookOf({ client, server }: Session, request: Request): Hook | undefined {
  if (client.identity.token === undefined || server.hooks.all.length === 0) return undefined
  if (request instanceof PublishRequest && request.verdict) return undefined
  // The handler rejects it.
  if (hasId(request) && idError(server.config, request) !== undefined) return undefined
  return server.hooks.match(request.name(request.count - 2))
}

/** The error line of a publishing command in a transaction, which cannot wait for a hook. */
export function hookErrorInMulti(session: Session, request: Request): ErrorLine | undefined {
  return hookOf(session, request) && 'ERR a channel with a publish hook is not allowed inside MULTI'
}

/** Reports whether a command calls its hook. XCHECK does so only to decide about an earlier message, because the hook may store it. */
export function callsHook({ client, server }: Session, hook: Hook, command: Command): boolean {
  const { name } = client.identity.user
  return !command.spec.onlyAsksHook || hook.health.isInDoubt(name, server.clock.monotonicMs())
}

/** Settles when the request has its verdict. */
export async function askHook(
  { client, server }: Session,
  hook: Hook,
  command: Command,
  request: PublishRequest,
): Promise<void> {
  // Otherwise a batch that a proxy's timeout has cut short would get no further at its next attempt.
  if ((request.part?.count ?? 1) > 1 && (await isRepeat({ client, server }, request))) {
    // XPUBLISH gives the first reply in place of this one.
    request.verdict = failure('failed')
    return
  }
  const { clock, config } = server
  const { bytesIn } = client
  const last = timeouts.get(client)
  const isSame =
    last?.hook === hook && last.bytesIn === bytesIn && last.untilMs > clock.monotonicMs()
  const count = isSame ? last.count : 0
  if (count >= MAX_TIMEOUTS_IN_A_ROW) {
    request.verdict = hook.fail('overloaded', 'skipped after timeouts on the same connection')
    return
  }
  client.awaitsHook = true
  const startMs = clock.monotonicMs()
  const user = client.identity.user.name
  const channel = request.name(request.count - 2)
  const verdict = await hook.check({
    user,
    isGuest: client.isGuest,
    payer: client.isGuest ? networkOf(splitAddress(client.origin.address).ip) : user,
    key: () => digestOf([user, request.bytes(request.count - 2), request.bytes(request.count - 1)]),
    id: idOf(request)?.toString('latin1'),
    isCheck: command.spec.onlyAsksHook === true,
    message: () => messageOf({ client, server }, request),
    onLate: () => server.lossNotices.report(channel),
  })
  client.awaitsHook = false
  request.verdict = verdict
  request.hookMs = clock.monotonicMs() - startMs
  if (verdict.outcome !== 'timeout') return void timeouts.delete(client)
  const untilMs = clock.monotonicMs() + config.integer('publish-hook-timeout')
  timeouts.set(client, { hook, bytesIn, count: count + 1, untilMs })
}

function messageOf(
  { client, server }: Session,
  request: PublishRequest,
): Omit<PublishHookMessage, 'signal'> | undefined {
  const grant = server.tokens.grantOf(client)
  if (grant === undefined || client.closed) return undefined
  const { info } = grant.token.claimed
  const sub = fromByteString(grant.sub)
  const channel = request.bytes(request.count - 2)
  const payload = Buffer.from(withoutProof(request.bytes(request.count - 1)).payload)
  const id = idOf(request)
  return {
    channel: channel.toString(),
    payload: payload.toString(),
    user: fromByteString(grant.userName),
    sub,
    subject: sub,
    issuer: fromByteString(grant.iss),
    info:
      info === undefined ? info : (JSON.parse(fromByteString(info)) as PublishHookMessage['info']),
    id: id?.toString(),
    ...(!isUtf8(channel) && { b64channel: channel.toString('base64') }),
    ...(!isUtf8(payload) && { b64payload: payload.toString('base64') }),
    ...(id && !isUtf8(id) && { b64id: id.toString('base64') }),
  }
}

/** Each message of a batch gets an id of its own, so that it can serve as a unique key. */
function idOf(request: PublishRequest): Buffer | undefined {
  if (!hasId(request)) return undefined
  const { count = 1, index = 0 } = request.part ?? {}
  return Buffer.from(count > 1 ? `${request.text(1)}:${index}` : request.text(1), 'latin1')
}

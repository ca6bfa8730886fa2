import { fullJitter } from '../../../shared/base/backoff.ts'
import type { BackendError } from '../../../shared/operations/error.ts'
import { parsePosition } from '../../../shared/protocol/position.ts'
import { isTemporaryError } from '../../../shared/protocol/temporary-error.ts'
import { inTime } from '../../../shared/base/in-time.ts'
import { missingRule, StreamError } from '../../../shared/protocol/stream/error.ts'
import { isExactPosition } from '../../../shared/protocol/stream/handle.ts'
import type { StreamHandle } from '../../../shared/protocol/stream/handle.ts'
import { isUnknownCommand } from '../../../shared/protocol/texts.ts'
import { errorPrefix } from '../../../shared/protocol/error-prefix.ts'
import { after, monotonicMs, sleep } from '../../../shared/base/clock.ts'

/** By then, readers have given up on the stream. */
const GIVE_UP_MS = 15_000
/** Readers wait this long if they cannot reach the server either, as in a restart. */
const GIVE_UP_OFFLINE_MS = 60_000
/** A check of the history delays the next frame, so it must end well before readers time out. */
export const CHECK_MS = 3000
const RETRY = { baseMs: 100, maxMs: 1000 }
/** The codes of a backend that reaches no server. */
const OFFLINE = new Set<unknown>(['UNREACHABLE', 'TIMEOUT'])

/** A client of node-redis or ioredis, `respcast/backend`, `app.respcast`, or a `TestServer`. */
export interface StreamTarget {
  publish(channel: string, payload: string): unknown
}

interface KeptMessage {
  readonly position: string
  readonly payload: string
}

/** The members in which the kinds of target differ. */
interface AnyTarget extends StreamTarget {
  /** A method of a backend and of `app.respcast`, and a string of `TestServer`. */
  readonly position?: string | ((channel: string) => Promise<string>)
  read?(channels: Record<string, string>, options: { count: number }): Promise<unknown>
  history?(
    channel: string,
    options: { count: number },
  ): Promise<{ readonly messages: readonly KeptMessage[] }>
  // ioredis
  call?(...command: string[]): Promise<unknown>
  readonly status?: string
  readonly options?: { readonly keyPrefix?: unknown }
  // node-redis
  sendCommand?(command: string[]): Promise<unknown>
  readonly isOpen?: boolean
  readonly isReady?: boolean
}

/** Returns the newest position, if the channel has a `history` rule. @throws {StreamError} */
export async function takePosition(
  target: StreamTarget,
  channel: string,
  signal: AbortSignal | undefined,
): Promise<string> {
  const position = String(
    await retry(target, channel, () => askPosition(target, channel), GIVE_UP_MS, signal),
  )
  if (isExactPosition(position)) return position
  throw new TypeError(UNKNOWN_TARGET)
}

/** Publishes a frame at least once. @throws {StreamError} */
export function sendFrame(target: StreamTarget, channel: string, frame: string): Promise<unknown> {
  return retry(target, channel, () => target.publish(channel, frame), GIVE_UP_OFFLINE_MS)
}

/** Returns the newest position, or undefined if one attempt fails. */
export function peekPosition(target: StreamTarget, channel: string): Promise<string | undefined> {
  return inTime(askPosition(target, channel), undefined, timeout(CHECK_MS)).then(
    String,
    () => undefined,
  )
}

/** Returns the newest message of a channel's history: null if there is none, and undefined if the target cannot say. */
export async function peekNewest(
  target: AnyTarget,
  channel: string,
): Promise<KeptMessage | null | undefined> {
  if (prefixesKeys(target)) return undefined
  return inTime(askNewest(target, channel), undefined, timeout(CHECK_MS)).catch(() => undefined)
}

/** Reports whether the history has certainly dropped a message after a position. False if the target cannot say. */
export async function hasLostAfter(
  target: AnyTarget,
  { channel, position }: StreamHandle,
): Promise<boolean> {
  if (prefixesKeys(target)) return false
  try {
    const reply = target.read
      ? target.read({ [channel]: position }, { count: 1 })
      : call(target, 'XREVRANGE', channel, '+', `(${position}`, 'COUNT', '1', 'STRICT')
    await inTime(reply, undefined, timeout(CHECK_MS))
    return false
  } catch (error) {
    if (errorPrefix(messageOf(error)) !== 'GAP') return false
    // A new epoch is a gap too, even if every message is kept.
    const newest = await peekPosition(target, channel)
    return parsePosition(newest ?? '')?.epoch === parsePosition(position)?.epoch
  }
}

/** Reports whether a target is `respcast/backend`, whose frames must fit `http-max-payload`. */
export function isOverHttp(target: StreamTarget): boolean {
  return 'publishBatch' in target && !('onPublish' in target)
}

/** The message for a first argument of the wrong kind. */
export const UNKNOWN_TARGET =
  'publishStream needs a node-redis or ioredis client, createBackend() or app.respcast'

async function askPosition(target: AnyTarget, channel: string): Promise<unknown> {
  if (typeof target.position === 'string') return target.position
  if (target.position) return target.position(channel)
  const [position] = await Promise.all([
    call(target, 'XPOSITION'),
    // Without this check, the reader reports a missing rule.
    !prefixesKeys(target) && call(target, 'XREVRANGE', channel, '+', '-', 'COUNT', '1'),
  ])
  return position
}

async function askNewest(
  target: AnyTarget,
  channel: string,
): Promise<KeptMessage | null | undefined> {
  if (target.history) return (await target.history(channel, { count: 1 })).messages[0] ?? null
  const reply = await call(target, 'XREVRANGE', channel, '+', '-', 'COUNT', '1')
  if (!Array.isArray(reply)) return undefined
  const [position, , payload = ''] = reply.flat(2).map(String)
  return position === undefined ? null : { position, payload }
}

async function call(target: AnyTarget, ...command: string[]): Promise<unknown> {
  // ioredis has a `sendCommand` too, with other arguments.
  return target.call ? target.call(...command) : target.sendCommand?.(command)
}

/** ioredis would prefix the channel of a history command as a key. */
function prefixesKeys(target: AnyTarget): boolean {
  return Boolean(target.call && target.options?.keyPrefix)
}

/** @param offlineMs The time limit while the target is reconnecting. */
async function retry(
  target: AnyTarget,
  channel: string,
  run: () => unknown,
  offlineMs: number,
  signal?: AbortSignal,
): Promise<unknown> {
  const startMs = monotonicMs()
  let deadlineMs = startMs + GIVE_UP_MS
  for (let attempt = 0; ; attempt++) {
    try {
      signal?.throwIfAborted()
      // Redis clients queue a command for as long as they reconnect.
      const leftMs = Math.max(Math.ceil(deadlineMs - monotonicMs()), RETRY.maxMs)
      return await inTime(Promise.resolve(run()), signal, timeout(leftMs))
    } catch (cause) {
      signal?.throwIfAborted()
      const failure = asBackendError(cause)
      const message = messageOf(cause)
      // Readers skip a repeated frame, so an unknown outcome is safe to retry.
      const isPermanent = failure
        ? !failure.retry && failure.code !== 'UNKNOWN'
        : cause instanceof TypeError ||
          target.isOpen === false ||
          target.status === 'end' ||
          (/^[A-Z]+ /.test(message) && !isTemporaryError(message))
      if (
        OFFLINE.has((asBackendError(failure?.cause) ?? failure)?.code) ||
        target.isReady === false ||
        (target.status ?? 'ready') !== 'ready'
      )
        deadlineMs = Math.min(startMs + offlineMs, monotonicMs() + GIVE_UP_MS)
      if (isPermanent || monotonicMs() + RETRY.baseMs > deadlineMs)
        throw failureOf(channel, message, cause)
      await sleep(fullJitter(attempt, RETRY, Math.random))
    }
  }
}

/** The time limit of one reply, for `inTime`. */
function timeout(ms: number) {
  const fields = { name: 'ConnectionError', code: 'ERR_TIMEOUT', causeCode: 'TIMEOUT', retry: true }
  return (reject: (error: Error) => void) =>
    after(ms, () => reject(Object.assign(new Error(`No reply within ${ms} ms`), fields)))
}

/** By name, because this bundle does not have the class. */
function asBackendError(error: unknown): BackendError | undefined {
  return error instanceof Error && error.name === 'BackendError'
    ? (error as BackendError)
    : undefined
}

/** Starts with the server's error code, for every kind of target. */
function messageOf(error: unknown): string {
  const failure = asBackendError(error)
  if (failure) return `${failure.code} ${failure.message}`
  return (error instanceof Error && error.message) || String(error)
}

function failureOf(channel: string, message: string, cause: unknown): StreamError {
  if (errorPrefix(message) === 'NOHISTORY') return missingRule(channel)
  const reason = isUnknownCommand(message, 'XPOSITION')
    ? 'the server has no XPOSITION. To publish at the upstream, set the gateway option to a connection to Respcast'
    : message
  const text = `Cannot publish a stream on ${JSON.stringify(channel)}: ${reason}`
  return new StreamError('ERR_STREAM_PUBLISH', text, {
    cause,
    causeCode: /^[A-Z]+(?= )/.exec(message)?.[0],
  })
}

// A call with only text or bytes gets more than the operations offer: a synchronous publish, any bytes as the channel, and the `ERR_`
// codes. Such calls go directly to the core, and all others to the operation.

import {
  bytesIn,
  hasLoneSurrogate,
  LONE_SURROGATE,
  wellFormed,
} from '../../../shared/base/bytes.ts'
import { causeOfReply } from '../../../shared/protocol/error-cause.ts'
import { BackendError, badArgument } from '../../../shared/operations/error.ts'
import type { OperationMethods } from '../../../shared/operations/methods.ts'
import { isFields } from '../../../shared/operations/normalize.ts'
import { formatPosition } from '../../../shared/protocol/position.ts'
import { stoppedError } from '../../net/api/in-process.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import type { PeerLog } from '../../foundation/base/log.ts'
import { noRuleError } from '../../history/rules.ts'
import { NEWEST } from '../../history/store.ts'
import type { HttpHost } from '../../net/http/http-host.ts'
import type { Tracing } from '../../net/http/tracing.ts'
import type { RespcastHandle } from './handle.ts'

type Method<Result> = (...args: unknown[]) => Promise<Result>

/** A loop of awaited publishes never reaches the event loop by itself. After this many bytes, one waits until they are written. */
const UNWRITTEN_BYTES = 65_536

/** A promise that is used as the count would otherwise be `NaN` in a comparison, and `{}` in JSON. */
const MUST_BE_AWAITED = { valueOf: notAwaited, toString: notAwaited, toJSON: notAwaited }

function notAwaited(): never {
  throw new RespcastError(
    'ERR_NOT_AWAITED',
    'the receiver count is a promise: await the result of publish() or spublish()',
  )
}

/** Builds `publish` and `spublish`. */
export function publishMethods(
  core: HttpHost,
  operations: OperationMethods,
  tracing: Tracing | undefined,
  peerLog: PeerLog,
): Record<keyof RespcastHandle, Method<number | undefined>> {
  const operation = operations.publish as Method<number | undefined>
  const hasUpstream = core.config.text('upstream') !== ''
  /** The values may come from a user, so they must not crash an application that ignores the promise. */
  const logged = (result: Promise<number | undefined>): Promise<number | undefined> => {
    result.catch((error: Error) => peerLog.write('invalidText', () => ({ cause: error.message })))
    return result
  }
  let unwrittenBytes = 0
  const paced = (receivers: number, bytes: number): Promise<number> => {
    if (receivers > 0) unwrittenBytes += bytes
    if (unwrittenBytes < UNWRITTEN_BYTES) return Promise.resolve(receivers)
    unwrittenBytes = 0
    return new Promise((resolve) => core.flusher.whenRoom(() => resolve(receivers)))
  }
  const direct = (
    name: keyof RespcastHandle,
    channel: unknown,
    payload: unknown,
  ): Promise<number | undefined> => {
    const error = errorOf('channel', channel) ?? errorOf('payload', payload)
    if (error) return logged(Promise.reject(error))
    const message = { channel: copyOf(channel), payload: copyOf(payload) }
    const run = (): Promise<number> => {
      const space = name === 'publish' ? 'channel' : 'shard'
      const receivers = core.publish(space, message.channel, message.payload)
      if (typeof receivers !== 'number') return receivers
      return paced(receivers, message.channel.length + message.payload.length)
    }
    if (core.hasStopped()) return logged(Promise.reject(stoppedError()))
    const promise = tracing ? tracing.publish(name, message, undefined, run) : run()
    return Object.assign(hasUpstream ? promise.then(() => undefined) : promise, MUST_BE_AWAITED)
  }
  return {
    publish(...args) {
      const [channel, payload, options] = args
      if (isFields(options)) return operation(...args)
      return isData(channel) && isData(payload)
        ? direct('publish', channel, payload)
        : logged(operation(...args))
    },
    spublish: (channel, payload) => direct('spublish', channel, payload),
  }
}

/** Builds `position`. */
export function positionMethod(core: HttpHost, operations: OperationMethods): Method<string> {
  const operation = operations.position as Method<string>
  return async (...args) => {
    const [channel, options] = args
    if (!isData(channel)) return operation(...args)
    if (isFields(options)) return operation(...args).catch(asNoPosition)
    if (typeof channel === 'string') wellFormed(channel, 'channel')
    const position = await positionOf(core, copyOf(channel).toString('latin1'))
    if (core.hasStopped()) throw stoppedError()
    return position
  }
}

function asNoPosition(error: unknown): never {
  if (!(error instanceof BackendError) || ['BADREQUEST', 'STOPPED'].includes(error.code))
    throw error
  const { causeCode, message, retry } = error
  throw new RespcastError('ERR_NO_POSITION', `${causeCode} ${message}`, {
    cause: error,
    causeCode,
    retry,
  })
}

async function positionOf({ history, startup }: HttpHost, key: string): Promise<string> {
  if (startup.pending) await startup.pending
  return new Promise((resolve, reject) => {
    const settle = (failure: string | undefined): void => {
      if (failure === undefined) resolve(formatPosition(history.head))
      else reject(new RespcastError('ERR_NO_POSITION', failure, causeOfReply(failure)))
    }
    const answer = history.rules.match(key)
      ? history.want({ channels: [], upTo: NEWEST }, settle)
      : noRuleError(key)
    if (typeof answer !== 'object') settle(answer)
  })
}

function isData(value: unknown): boolean {
  return typeof value === 'string' || bytesIn(value) !== undefined
}

function errorOf(name: string, value: unknown): Error | undefined {
  if (!isData(value)) return badArgument(name, 'must be a string or bytes')
  const isMalformed = typeof value === 'string' && hasLoneSurrogate(value)
  return isMalformed ? new TypeError(`${name} ${LONE_SURROGATE}`) : undefined
}

/** A copy, since the core keeps the bytes and the caller may change them. */
function copyOf(data: unknown): Buffer {
  return Buffer.from(typeof data === 'string' ? data : (bytesIn(data) as Uint8Array))
}

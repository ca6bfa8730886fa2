import { hasLoneSurrogate, LONE_SURROGATE, wellFormed } from '../../shared/bytes.ts'
import { isFields, type PublishOptions } from '../../shared/operations/methods.ts'
import { formatPosition } from '../../shared/position.ts'
import type { HttpHost } from '../http/http-host.ts'
import { backendOf } from '../api/methods.ts'
import { RespcastError } from '../base/errors.ts'
import { toByteString } from '../base/byte-string.ts'
import { PeerLog, type LineLog } from '../base/log.ts'
import { hookPatternCheck } from '../config/warnings/rule-warnings.ts'
import { noRuleError } from '../history/rules.ts'
import { NEWEST } from '../history/store.ts'
import { IN_APPLICATION } from '../hook/hook.ts'
import type { RespcastHandle, RespcastMethods } from './handle.ts'
import type { Tracing } from '../http/tracing.ts'

/** `app.respcast` of a core. */
export function handleOf(
  core: HttpHost,
  tracing: Tracing | undefined,
  log: LineLog,
): RespcastMethods {
  const checkPattern = hookPatternCheck(core.config)
  const peerLog = new PeerLog(log, core.clock)
  const method =
    (name: keyof RespcastHandle, space: 'channel' | 'shard') =>
    (channel: string | Uint8Array, payload: string | Uint8Array): Promise<number> => {
      if (isInvalid(channel)) return rejectText('channel', peerLog)
      if (isInvalid(payload)) return rejectText('payload', peerLog)
      const message = { channel: bytesOf(channel, 'channel'), payload: bytesOf(payload, 'payload') }
      let count: number | undefined
      const run = (): Promise<number> => {
        const receivers = core.publish(space, message.channel, message.payload)
        if (typeof receivers === 'number') count = receivers
        return Promise.resolve(receivers)
      }
      const promise = tracing ? tracing.publish(name, message, undefined, run) : run()
      return withCount(promise, count)
    }
  const operations = backendOf(core, log)
  const publish = method('publish', 'channel')
  return {
    ...operations,
    // Without options it stays synchronous, and takes any bytes as the channel. The operation validates its own.
    publish: (
      channel: string | Uint8Array,
      payload: string | Uint8Array,
      options?: PublishOptions,
    ) =>
      isFields(options)
        ? operations.publish(channel as string, payload, options)
        : publish(channel, payload),
    spublish: method('spublish', 'shard'),
    position: (channel) => positionOf(core, channel),
    onPublish: (pattern, hook) => {
      if (typeof pattern !== 'string' || pattern === '' || typeof hook !== 'function') {
        throw new TypeError(
          "onPublish needs a channel pattern and a function, as in onPublish('room:*', hook)",
        )
      }
      const warning = checkPattern(pattern)
      if (warning !== undefined) log.warn({ hook: pattern }, warning)
      core.hooks.add(toByteString(pattern), IN_APPLICATION, hook)
    },
  }
}

async function positionOf(
  { history, startup }: Pick<HttpHost, 'history' | 'startup'>,
  channel: string | Uint8Array,
): Promise<string> {
  const key = bytesOf(channel, 'channel').toString('latin1')
  if (startup.pending) await startup.pending
  return new Promise((resolve, reject) => {
    const settle = (failure: string | undefined): void => {
      if (failure === undefined) resolve(formatPosition(history.head))
      else reject(new RespcastError('ERR_NO_POSITION', failure))
    }
    const answer = history.rules.match(key)
      ? history.want({ channels: [], upTo: NEWEST }, settle)
      : noRuleError(key)
    if (typeof answer !== 'object') settle(answer)
  })
}

/** Gives a promise the conversions and methods of a number. @param count Undefined if the upstream has yet to answer. */
function withCount(promise: Promise<number>, count: number | undefined): Promise<number> {
  const valueOf = (): number => {
    if (count !== undefined) return count
    throw new RespcastError(
      'ERR_NOT_AWAITED',
      'the receiver count comes from the upstream: await the result of app.respcast.publish() or spublish()',
    )
  }
  return Object.assign(promise, {
    valueOf,
    toJSON: valueOf,
    toString: (radix?: number) => valueOf().toString(radix),
    toFixed: (digits?: number) => valueOf().toFixed(digits),
    toExponential: (digits?: number) => valueOf().toExponential(digits),
    toPrecision: (digits?: number) => valueOf().toPrecision(digits),
    toLocaleString: (locales?: Intl.LocalesArgument, options?: Intl.NumberFormatOptions) =>
      valueOf().toLocaleString(locales, options),
  })
}

function isInvalid(value: string | Uint8Array): boolean {
  return typeof value === 'string' && hasLoneSurrogate(value)
}

/** The text may come from a user, so it must not crash an application that ignores the promise. */
function rejectText(name: string, peerLog: PeerLog): Promise<number> {
  const error = new TypeError(`${name} ${LONE_SURROGATE}`)
  const rejected = Promise.reject<number>(error)
  rejected.catch(() => peerLog.write('invalidText', () => ({ cause: error.message })))
  return rejected
}

/** A copy, since the core keeps the bytes and the caller may change them. */
function bytesOf(value: string | Uint8Array, name: string): Buffer {
  return typeof value === 'string'
    ? Buffer.from(wellFormed(value, name), 'utf8')
    : Buffer.from(value)
}

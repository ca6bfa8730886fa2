// The methods of an embedded server, which an application may call before that runs.

import { bytesIn } from '../../../../shared/base/bytes.ts'
import { reportUnawaited } from '../../../../shared/base/unawaited.ts'
import { BackendError } from '../../../../shared/operations/error.ts'
import type { CallOptions } from '../../../../shared/operations/methods.ts'
import { OPERATION_NAMES } from '../../../../shared/operations/table.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import { consumeMethod, type LoopRead } from '../../../backend/consume.ts'
import { emitMethod } from '../../../backend/emit.ts'
import { handlerOf, type Handler } from '../../../backend/http/handler.ts'
import { SNAPSHOT_TIMEOUT_MS, snapshotMethod } from '../../../backend/snapshot.ts'
import type { RespcastMethods } from '../handle.ts'
import type { Starter } from './starter.ts'
import { UNAVAILABLE } from './unavailable.ts'

const CALLS = [...OPERATION_NAMES, ...(['spublish', 'publishBatch', 'token'] as const)]

type CallName = (typeof CALLS)[number]
type Calls = Pick<RespcastMethods, CallName | 'emit'>
type Report = (text: string, cause: unknown) => void

/** `snapshot` in a process whose Respcast does not run. It starts nothing, because builds render pages too. */
export const snapshotWithoutPosition = snapshotMethod(
  () => Promise.reject(temporaryError('Respcast is not running')),
  () => {},
)

/** Wraps the methods of a gateway, so that `starter` decides where and when each call runs. */
export function deferredMethods(
  own: RespcastMethods,
  starter: Starter,
  report: Report,
): RespcastMethods {
  const later = forwardedCalls((name, args) => {
    const options = Object(args.at(-1)) as CallOptions
    return starter.call(
      (methods): unknown => Reflect.apply(methods[name], undefined, args),
      options,
    )
  }, report)
  const choose =
    (name: keyof Calls) =>
    (...args: unknown[]): unknown =>
      Reflect.apply(starter.isDirect ? own[name] : later[name], undefined, args)
  const snapshot: RespcastMethods['snapshot'] = async (...args) => {
    // Boxed, so that a start does not wait for the load, whose own calls would wait for the start.
    if (starter.isJob) return (await starter.call((job) => [job.snapshot(...args)] as const))[0]
    if (starter.phase === 'starting')
      await starter.call(() => {}, { timeoutMs: SNAPSHOT_TIMEOUT_MS }).catch(() => {})
    return (starter.isDirect ? own.snapshot : snapshotWithoutPosition)(...args)
  }
  return {
    ...own,
    ...Object.fromEntries([...CALLS, 'emit' as const].map((name) => [name, choose(name)])),
    snapshot,
    tokenRoute: ((options: never) =>
      deferredRoute(
        own.tokenRoute(options) as Handler<unknown>,
        starter,
        report,
      )) as RespcastMethods['tokenRoute'],
    consume: consumeMethod({
      read: (channels, options) => readForLoop(starter, !starter.isDirect, channels, options),
      log: (error) => report('consume will retry', error),
      isClosed: () => starter.isClosed || starter.phase === 'failed',
    }),
  }
}

/** Makes methods that pass a copy of their arguments on, since the caller may change them while Respcast starts. */
export function forwardedCalls(
  forward: (name: CallName, args: unknown[]) => Promise<unknown>,
  report: Report,
): Calls {
  const reportLoss = (error: unknown): void => report('a message was not published', error)
  const methodOf =
    (name: CallName) =>
    (...given: unknown[]): Promise<unknown> => {
      const result = forward(
        name,
        given.map((each) => copyOf(each)),
      )
      // Applications often do not await these.
      const isPublish = name === 'publish' || name === 'spublish'
      return isPublish ? reportUnawaited(result, reportLoss) : result
    }
  const calls = Object.fromEntries(CALLS.map((name) => [name, methodOf(name)])) as unknown as Calls
  return { ...calls, emit: emitMethod(calls.publish, reportLoss) }
}

/**
 * The `read` of a `consume` loop, which waits out a start.
 *
 * @param isEarly It began before the start, so it gets the messages of the calls that have waited with it.
 */
export async function readForLoop(
  starter: Starter,
  isEarly: boolean,
  ...[channels, options]: Parameters<LoopRead>
): ReturnType<LoopRead> {
  const read = (methods: RespcastMethods): ReturnType<LoopRead> => {
    const now = (isEarly && starter.firstPosition) || '$'
    const starts = Object.entries(channels).map(([name, from]) => [name, from === '$' ? now : from])
    return methods.read(Object.fromEntries(starts) as typeof channels, options)
  }
  const { phase } = starter
  try {
    // Boxed, so that a job's gateway does not wait for a long poll before it hands over.
    const [page] = await starter.call((methods) => [read(methods)] as const, options)
    return await page
  } catch (error) {
    const isHandover = phase === 'dormant' && starter.phase !== 'dormant'
    if (isHandover) return readForLoop(starter, isEarly, channels, options)
    throw error instanceof RespcastError ? temporaryError(error.message) : error
  }
}

/** The kind of error that `snapshot` and `consume` take for an outage. */
export function temporaryError(message: string): BackendError {
  return new BackendError({ code: 'TRYAGAIN', message, retry: true })
}

/** A request to the token route proves that the process has a server. */
function deferredRoute(
  route: Handler<unknown>,
  starter: Starter,
  report: Report,
): Handler<unknown> {
  const early = handlerOf({
    answer: async (incoming) => ((await starter.whenServing()) ? route(incoming) : UNAVAILABLE),
    report: (error) => report('the token route failed', error),
  })
  const handler = (incoming: unknown, ...context: unknown[]): Promise<Response> =>
    (starter.isDirect ? route : early)(incoming, ...context)
  return Object.assign(handler, { fastify: { handler } })
}

/** Copies the arrays, plain objects and bytes in an argument. No operation nests them deeper. */
function copyOf(value: unknown, depth = 5): unknown {
  if (typeof value !== 'object' || value === null || depth === 0) return value
  const bytes = bytesIn(value)
  if (bytes) return Buffer.from(bytes)
  if (Array.isArray(value)) return value.map((item) => copyOf(item, depth - 1))
  if (Object.getPrototypeOf(value) !== Object.prototype) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, copyOf(item, depth - 1)]),
  )
}

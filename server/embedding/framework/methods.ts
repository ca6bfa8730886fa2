// The result of `embed`. Each method starts Respcast if it is not running, and then calls the method of `attach`.

import { bytesIn } from '../../../shared/base/bytes.ts'
import { boundTo } from '../../../shared/base/options.ts'
import { reportUnawaited } from '../../../shared/base/unawaited.ts'
import { OPERATION_NAMES } from '../../../shared/operations/table.ts'
import type { Family } from '../../library/channels/family.ts'
import { withChannels } from '../../library/channels/payloads.ts'
import type { ChannelRoute, ChannelRouteOptions } from '../../library/channels/types.ts'
import { consumeMethod, type ConsumeMethod } from '../../library/consume.ts'
import { emitMethod } from '../../library/emit.ts'
import type { HookFunction } from '../../library/hook-call.ts'
import { checkHookArguments, type HookOptions } from '../../library/hook.ts'
import { handlerOf, type Handler } from '../../library/http/handler.ts'
import { noteArrivals } from '../../library/http/incoming.ts'
import { rawOf } from '../../library/raw-backend.ts'
import { checkRouteOptions } from '../../library/token-route/route.ts'
import { stoppedError } from '../../api/in-process.ts'
import { checkOnPublish } from '../create-handle.ts'
import type { RespcastMethods } from '../handle.ts'
import type { Host } from './host.ts'
import type { Started } from './instance.ts'

/** Options of `tokenRoute` with `embed`. */
export interface EmbeddedRouteOptions<Incoming, Context = unknown> extends Omit<
  ChannelRouteOptions<Incoming>,
  'user'
> {
  /** Returns the signed-in user's id, or null. `context` is the handler's second argument, such as the framework's event. */
  user(request: Incoming, context: Context): ReturnType<ChannelRouteOptions<Incoming>['user']>
}

/** The methods in which `embed` differs from `attach`. */
export interface EmbeddedMethods {
  /** Makes the route that runs the callbacks for the channels that a page wants. */
  tokenRoute<Incoming = Request, Context = unknown>(
    this: void,
    options: EmbeddedRouteOptions<Incoming, Context>,
  ): ChannelRoute<Incoming>
  /** Stops Respcast until its next use, and leaves the servers running. */
  close(this: void): Promise<void>
}

const ASYNC_METHODS = [
  ...OPERATION_NAMES,
  ...(['spublish', 'publishBatch', 'token', 'snapshot'] as const),
]

/** Builds the result of `embed`. */
export function methodsOf(host: Host, families: readonly Family[]): object {
  const report = (error: unknown): void => host.report('a message was not published', error)
  const forward =
    (name: (typeof ASYNC_METHODS)[number]) =>
    (...given: unknown[]) => {
      const args = given.map((each) => copyOf(each))
      const result = host.call(({ methods }): unknown =>
        Reflect.apply(rawOf(methods)[name], undefined, args),
      )
      // Applications often do not await these.
      return name === 'publish' || name === 'spublish' ? reportUnawaited(result, report) : result
    }
  const operations = Object.fromEntries(
    ASYNC_METHODS.map((name) => [name, forward(name)]),
  ) as unknown as RespcastMethods
  const raw = {
    ...operations,
    ...handlersOf(host, families, ({ methods }) => rawOf(methods)),
    emit: emitMethod(operations.publish, report),
    consume: consumeOn(host),
  }
  return {
    // Payloads are validated and encoded at the call, since the caller may change them while Respcast starts.
    ...withChannels(raw, families, report),
    ...handlersOf(host, families, ({ methods }) => methods),
    raw,
    close: () => host.stop(),
  }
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

/** The methods that check their arguments and return at once. */
function handlersOf(
  host: Host,
  families: readonly Family[],
  select: (running: Started) => RespcastMethods,
): Pick<RespcastMethods, 'tokenRoute' | 'hook' | 'onPublish'> {
  const tokenRoute = (options: EmbeddedRouteOptions<unknown>): Handler<unknown> => {
    checkRouteOptions(options, families)
    noteArrivals()
    return handlerOf({
      answer: (incoming, [context]) =>
        host.call((running) => {
          const withContext = {
            user: (request: unknown) => options.user(request, context),
            grants: boundTo(options, options.grants),
            concurrency: options.concurrency,
          }
          return select(running).tokenRoute(withContext as never)(incoming as Request)
        }),
      report: (error) => host.report('the token route failed', error),
    })
  }
  const hook = (
    decide: HookFunction = () => undefined,
    options: HookOptions = {},
  ): Handler<unknown> => {
    checkHookArguments(decide, options)
    return handlerOf({
      needsRawBody: true,
      answer: (incoming) =>
        host.call((running) => select(running).hook(decide, options)(incoming as Request)),
      report: (error) => host.report('publish hook failed', error),
    })
  }
  const onPublish: RespcastMethods['onPublish'] = (pattern, decide) => {
    checkOnPublish(pattern, decide)
    host.addHook(pattern, decide)
  }
  return { tokenRoute, hook, onPublish } as unknown as ReturnType<typeof handlersOf>
}

/** A loop waits for a server, so that one at the top of a module does not run in a build. It ends with the Respcast that it reads. */
function consumeOn(host: Host): ConsumeMethod {
  return (...args) => {
    const { declaration } = host
    let source: Started | undefined
    const isClosed = (): boolean =>
      source ? source.gateway.core.admission.closing : host.declaration !== declaration
    const read = async (
      channels: Record<string, string>,
      options: { signal?: AbortSignal },
    ): Promise<unknown> => {
      if (source) return source.methods.read(channels, options)
      const isEarly = !host.isRunning
      await host.whenServing(options.signal)
      if (isClosed() || options.signal?.aborted) throw stoppedError()
      source = await host.call((running) => running)
      // The call that starts Respcast may publish before this read.
      const now = (isEarly && source.firstPosition) || '$'
      const starts = Object.entries(channels).map(
        ([name, from]) => [name, from === '$' ? now : from] as const,
      )
      return source.methods.read(Object.fromEntries(starts), options)
    }
    return consumeMethod({
      read: read as RespcastMethods['read'],
      log: (error) => host.report('consume will retry', error),
      isClosed,
    })(...args)
  }
}

// The result of `embed`. Each method starts Respcast if it is not running, and then calls the method of `attach`.

import { boundTo } from '../../../shared/base/options.ts'
import { reportUnawaited } from '../../../shared/base/unawaited.ts'
import { OPERATION_NAMES } from '../../../shared/operations/table.ts'
import type { Family } from '../../library/channels/family.ts'
import type { ChannelRoute, ChannelRouteOptions } from '../../library/channels/types.ts'
import { consumeMethod, type ConsumeMethod } from '../../library/consume.ts'
import type { HookFunction } from '../../library/hook-call.ts'
import { checkHookArguments, type HookOptions } from '../../library/hook.ts'
import { handlerOf, type Handler } from '../../library/http/handler.ts'
import { noteArrivals } from '../../library/http/incoming.ts'
import { rawOf } from '../../library/raw-backend.ts'
import { checkRouteOptions } from '../../library/token-route/route.ts'
import { stoppedError } from '../../api/in-process.ts'
import { checkOnPublish } from '../create-handle.ts'
import type { RespcastMethods } from '../handle.ts'
import type { Running } from '../run-on.ts'
import type { Host } from './host.ts'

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

/** Applications often do not await these. */
const PUBLISHING = new Set(['publish', 'spublish', 'publishBatch', 'emit'])

const ASYNC_METHODS = [
  ...OPERATION_NAMES,
  ...(['spublish', 'publishBatch', 'emit', 'token', 'snapshot'] as const),
]

type Select = (running: Running) => RespcastMethods

/** Builds the result of `embed`. */
export function methodsOf(host: Host, families: readonly Family[]): object {
  return {
    ...lazyMethods(host, families, ({ methods }) => methods),
    raw: lazyMethods(host, families, ({ methods }) => rawOf(methods)),
    close: () => host.stop(),
  }
}

function lazyMethods(host: Host, families: readonly Family[], select: Select): object {
  const forwarded = ASYNC_METHODS.map((name) => {
    const method = (...args: unknown[]): Promise<unknown> => {
      const result = host.call((running): unknown =>
        Reflect.apply(select(running)[name], undefined, args),
      )
      if (!PUBLISHING.has(name)) return result
      return reportUnawaited(result, (error) => host.report('a message was not published', error))
    }
    return [name, method] as const
  })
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
  return { ...Object.fromEntries(forwarded), tokenRoute, hook, onPublish, consume: consumeOn(host) }
}

/** A loop waits for a server, so that one at the top of a module does not run in a build. It ends with the Respcast that it reads. */
function consumeOn(host: Host): ConsumeMethod {
  return (...args) => {
    const { declaration } = host
    let source: Running | undefined
    const isClosed = (): boolean =>
      source ? source.gateway.core.admission.closing : host.declaration !== declaration
    const read = async (channels: never, options: { signal?: AbortSignal }): Promise<unknown> => {
      if (!source) await host.whenServing(options.signal)
      if (isClosed() || options.signal?.aborted) throw stoppedError()
      source ??= await host.call((running) => running)
      return source.methods.read(channels, options)
    }
    return consumeMethod({
      read: read as RespcastMethods['read'],
      log: (error) => host.report('consume will retry', error),
      isClosed,
    })(...args)
  }
}

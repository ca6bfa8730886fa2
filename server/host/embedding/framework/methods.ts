// The result of `embed`. Each method mounts Respcast if necessary, and then calls the method of `attach`.

import { boundTo } from '../../../../shared/base/options.ts'
import type { Warn } from '../../../backend/channels/decide.ts'
import type { Template } from '../../../backend/channels/template.ts'
import { withChannels } from '../../../backend/channels/payloads.ts'
import type { ChannelRoute, ChannelRouteOptions } from '../../../backend/channels/types.ts'
import { consumeMethod, type ConsumeMethod, type LoopRead } from '../../../backend/consume.ts'
import type { HookFunction } from '../../../backend/hook-call.ts'
import { checkHookArguments, type HookOptions } from '../../../backend/hook.ts'
import { handlerOf, type Handler } from '../../../backend/http/handler.ts'
import { noteArrivals } from '../../../backend/http/incoming.ts'
import { rawOf } from '../../../backend/raw-backend.ts'
import { checkRouteOptions } from '../../../backend/token-route/route.ts'
import { stoppedError } from '../../../net/api/in-process.ts'
import { checkOnPublish } from '../create-handle.ts'
import type { RespcastMethods } from '../handle.ts'
import type { Running } from '../run-on.ts'
import {
  forwardedCalls,
  readForLoop,
  snapshotWithoutPosition,
  temporaryError,
} from '../start/deferred-methods.ts'
import { UNAVAILABLE } from '../start/unavailable.ts'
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

/** Builds the result of `embed`. */
export function methodsOf(host: Host, templates: readonly Template[]): object {
  const report: Warn = (text, cause) => host.declaration.report(text, cause)
  const calls = forwardedCalls(
    (name, args) =>
      host.call(({ methods }): unknown => Reflect.apply(rawOf(methods)[name], undefined, args)),
    report,
  )
  const raw = {
    ...calls,
    ...handlersOf(host, templates, ({ methods }) => rawOf(methods)),
    snapshot: snapshotOn(host),
    consume: consumeOn(host),
  }
  return {
    // Payloads are validated and encoded at the call, since the caller may change them while Respcast starts.
    ...withChannels(raw, templates, (error) => report('a message was not published', error)),
    ...handlersOf(host, templates, ({ methods }) => methods),
    raw,
    close: () => host.stop(),
  }
}

/** Only a test's Respcast starts for it, since that writes nothing. */
function snapshotOn(host: Host): RespcastMethods['snapshot'] {
  return async (...args) => {
    const isUsed = host.instance !== undefined || host.declaration.options.testing
    const running = isUsed && (await host.call((each) => each).catch(() => undefined))
    return (running ? running.methods.snapshot : snapshotWithoutPosition)(...args)
  }
}

/** The methods that check their arguments and return at once. */
function handlersOf(
  host: Host,
  templates: readonly Template[],
  select: (running: Running) => RespcastMethods,
): Pick<RespcastMethods, 'tokenRoute' | 'hook' | 'onPublish'> {
  const tokenRoute = (options: EmbeddedRouteOptions<unknown>): Handler<unknown> => {
    checkRouteOptions(options, templates)
    noteArrivals()
    return handlerOf({
      answer(incoming, [context]) {
        const withContext = {
          user: (request: unknown) => options.user(request, context),
          grants: boundTo(options, options.grants),
          concurrency: options.concurrency,
        }
        host.servers.prove()
        let hasStarted = false
        const answer = host.call((running) => {
          hasStarted = true
          return select(running).tokenRoute(withContext as never)(incoming as Request)
        })
        return answer.catch((error: unknown) => (hasStarted ? Promise.reject(error) : UNAVAILABLE))
      },
      report: (error) => host.declaration.report('the token route failed', error),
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
      report: (error) => host.declaration.report('publish hook failed', error),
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
    let source: Running | undefined
    const isClosed = (): boolean => source?.starter.isClosed || host.declaration !== declaration
    const read: LoopRead = async (channels, options) => {
      const isEarly = host.instance?.running?.starter.isDirect !== true
      if (source === undefined || !source.starter.isDirect) {
        await host.whenUsed(options.signal)
        if (isClosed() || options.signal.aborted) throw stoppedError()
        source = await host
          .call((running): Running => running)
          .catch((error: unknown): never => {
            throw temporaryError(String(error))
          })
      }
      return readForLoop(source.starter, isEarly, channels, options)
    }
    return consumeMethod({
      read,
      log: (error) => host.declaration.report('consume will retry', error),
      isClosed,
    })(...args)
  }
}

import type { AnyChannels, WithChannels } from '../../../backend/channels/types.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import { findDirective } from '../../../foundation/config/directives.ts'
import { loadSources } from '../../../foundation/config/load.ts'
import { optionStatements } from '../../../foundation/config/options.ts'
import { declaredIn } from '../channels.ts'
import { checkOptionKinds } from '../config.ts'
import type { RespcastMethods } from '../handle.ts'
import type { EmbeddedOptions } from '../options.ts'
import { checkOptions, DEFAULT_PREFIX } from '../run-on.ts'
import { Host } from './host.ts'
import { methodsOf, type EmbeddedMethods } from './methods.ts'

/** Registered, because a development server runs a module again after an edit, and may load the package again too. */
const HOST = Symbol.for('respcast.embed')

/** The result of `embed`: the methods of `createBackend({ channels })`, with `onPublish` and `close`. */
export interface EmbeddedRespcast<Of extends AnyChannels = AnyChannels>
  extends Omit<WithChannels<RespcastMethods, Of>, keyof EmbeddedMethods>, EmbeddedMethods {}

/**
 * Runs Respcast inside a framework that owns the HTTP server. Browsers connect to `/respcast`. The call starts nothing, and needs
 * no environment variable, so a build can import its module. A later call replaces this one, as after an edit.
 *
 * ```ts
 * export const respcast = embed({ channels })
 * ```
 *
 * @throws RespcastError `ERR_CONFIG` for an unknown or invalid option.
 */
export function embed<Of extends AnyChannels>(options: EmbeddedOptions<Of>): EmbeddedRespcast<Of>
export function embed(options: EmbeddedOptions): object {
  const templates = declaredIn(Object(options) as EmbeddedOptions)
  if (!templates) {
    throw new RespcastError(
      'ERR_CONFIG',
      'embed needs the result of defineChannels(), as in embed({ channels })',
    )
  }
  checkCall(options)
  const host = ((globalThis as { [HOST]?: Host })[HOST] ??= new Host())
  host.declare(options, templates)
  return methodsOf(host, templates)
}

function checkCall(options: EmbeddedOptions): void {
  const { prefix = DEFAULT_PREFIX, server, directives } = options
  if (typeof prefix !== 'string' || !/^(\/[\w.~-]+)+\/?$/.test(prefix))
    throw new RespcastError('ERR_CONFIG', 'prefix: expected a path such as /respcast')
  if (server !== undefined && !Number.isInteger(server) && !('listening' in Object(server)))
    throw new RespcastError('ERR_CONFIG', 'server: expected a node:http server, or its port number')
  checkOptions(options, 'server')
  checkOptionKinds(options)
  // Only the names, because values may come from variables that a build lacks. The loader words the error.
  const unknown = Object.entries(directives ?? {}).filter(([name]) => !findDirective(name))
  if (unknown.length === 0) return
  const statements = optionStatements(Object.fromEntries(unknown))
  loadSources({ file: undefined, statements, env: {}, cwd: process.cwd() })
}

import type { Server } from 'node:net'
import type { AnyChannels } from '../../backend/channels/types.ts'
import type { Logger } from '../../foundation/base/log.ts'
import type { DirectiveValue } from '../../foundation/config/options.ts'
import type { RespcastRoute } from '../../net/http/route-names.ts'

/** Options of an application that embeds the server. */
export interface EmbedOptions {
  /** The result of `defineChannels`. One process needs no other option. */
  readonly channels?: AnyChannels | undefined
  /** A configuration file, as on the command line. */
  readonly file?: string
  /**
   * Directives by name, secrets included. A value is a string, a number, a boolean or an array of words; a repeated directive
   * (`user`, `history`) also takes an array of lines. `undefined` is rejected. The HTTP listener is the
   * application's own, and `admin-port` is 0 by default. On a public interface the configuration must meet the same requirements
   * as for a standalone process (allowed origins, a password for the default user); otherwise `app.listen()` fails.
   */
  readonly directives?: Readonly<Record<string, DirectiveValue>>
  /** Takes the whole log. Without one, problems go to the application's logger, or become process warnings. */
  readonly log?: Logger
  /** With `port 0`: any free port instead of none. */
  readonly anyPort?: boolean
  /** A path prefix for the routes, after that of the enclosing scope. */
  readonly prefix?: string
  /** The routes to mount; all by default. */
  readonly routes?: readonly RespcastRoute[]
  /** A signal that the application does not handle first stops Respcast in order. `false` adds no signal listener. */
  readonly signals?: boolean | undefined
  /** For tests: it writes no file, opens no port, ignores `upstream` and admits only loopback clients, whatever the directives say. */
  readonly testing?: boolean | undefined
}

/** Options of `attach`. */
export interface AttachOptions extends EmbedOptions {
  /** Takes the whole log. Without one, problems become process warnings. */
  readonly log?: Logger
  /** A path prefix that the application does not use. The default is `/respcast`. An empty one needs `routes`. */
  readonly prefix?: string
}

/** Options of `embed`. */
export interface EmbeddedOptions<Of extends AnyChannels = AnyChannels> extends AttachOptions {
  /** The result of `defineChannels`. One process needs no other option. */
  readonly channels: Of
  /** A path prefix that the application does not use. The default is `/respcast`. */
  readonly prefix?: string
  /** The only server to use, or its port. By default, every HTTP server of the process. */
  readonly server?: Server | number | undefined
}

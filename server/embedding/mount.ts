import type { FastifyInstance, FastifyPluginAsync } from 'fastify'
import { savesHistory } from './config/files.ts'
import { loadSources } from './config/load.ts'
import { optionStatements, type DirectiveValue } from './config/options.ts'
import type { Statement } from './config/parse.ts'
import { checkRoutes, mountableRoutes } from './config/routes.ts'
import { Config } from './config/store.ts'
import { logValueWarnings } from './config/warnings/value-warnings.ts'
import { asksForWorkers } from './config/workers.ts'
import type { Timer } from './base/clock.ts'
import { RespcastError } from './base/errors.ts'
import { Gateway } from './gateway.ts'
import { publicAddressOf, rejectPublicListener } from './http/host/listener.ts'
import { afterCloseHooks } from './http/host/close-hooks.ts'
import { visibleLogOf } from './http/host/log.ts'
import { HostRequests } from './http/host/requests.ts'
import { beforeUnhandledSignal } from './http/host/signals.ts'
import { respcastPlugin } from './http/plugin.ts'
import { ROUTE_NAMES, type RespcastRoute } from './http/route-names.ts'
import { silentLog, type Logger } from './base/log.ts'

export type { PublishHook, PublishHookAnswer, PublishHookMessage } from '../shared/publish-hook.ts'
export { BackendError } from '../shared/operations/error.ts'
export type { RespcastDecorator, RespcastHandle, RespcastMethods } from './http/handle.ts'
export type { RespcastRoute }

/** Before the 10 s after which Docker kills a process. */
const SLOW_CLOSE_MS = 5_000

/** Options of an application that embeds the server. */
export interface EmbedOptions {
  /** A configuration file, as on the command line. */
  readonly file?: string
  /**
   * Directives by name, secrets included. A value is a string, a number, a boolean or an array of words; a repeated directive
   * (`user`, `history`) also takes an array of lines. `undefined` is rejected. The HTTP listener is the
   * application's own, and there is no admin listener. On a public interface the configuration must meet the same requirements
   * as for a standalone process (allowed origins, a password for the default user); otherwise `app.listen()` fails.
   */
  readonly directives?: Readonly<Record<string, DirectiveValue>>
  /** Without one, only warnings about the configuration, failures of publish hooks and `history-save` are logged, to the application's logger. */
  readonly log?: Logger
  /** With `port 0`: any free port instead of none. */
  readonly anyPort?: boolean
  /** A path prefix for the routes, after that of the enclosing scope. */
  readonly prefix?: string
  /** The routes to mount; all by default. */
  readonly routes?: readonly RespcastRoute[]
}

/**
 * Respcast within a Fastify application: the WebSocket at `ws-path` of its own listener, RESP on `port`, and
 * `app.respcast.publish(channel, payload)`. It ends with the application.
 *
 * ```ts
 * await app.register(respcast, { directives: { 'jwt-issuer': 'https://auth.example', ... } })
 * ```
 *
 * @throws RespcastError The configuration cannot be used, or a listener cannot be opened.
 */
export const respcast: FastifyPluginAsync<EmbedOptions> = async (app, options) => {
  const { prefix, routes = ROUTE_NAMES } = options
  checkRouteNames(routes)
  const config = configOf(options)
  if (asksForWorkers(config)) {
    throw new RespcastError(
      'ERR_CONFIG',
      'workers: the application owns the process. Run several instances of it with the same upstream, and remove workers.',
    )
  }
  logValueWarnings(config, options.log ?? app.log, [routes])
  checkRoutes(config, routes)
  checkHttpTls(config, app)
  const gateway = gatewayFor(app, config, options)
  if (options.log === undefined) {
    gateway.core.hooks.logTo(visibleLogOf(app))
    gateway.core.snapshot.log = visibleLogOf(app)
  }
  // The RESP port opens before the application can call `onPublish`.
  const endRegistration = gateway.core.hooks.beginRegistration()
  app.addHook('onReady', async () => endRegistration())
  const started = gateway.start()
  if (savesHistory(config)) saveWith(app, gateway, started)
  await started
  stopWith(app, gateway)
  const { core, keepAlive, tracing } = gateway
  try {
    await app.register(respcastPlugin, {
      core,
      keepAlive,
      tracing,
      warningLog: options.log ?? visibleLogOf(app),
      routes: mountableRoutes(config, routes),
      ...(prefix && { prefix }),
    })
  } catch (error) {
    await gateway.stop()
    throw error
  }
}

/** Closes the pages with the application's listener, and the rest after its requests and close hooks, which may still publish. */
function stopWith(app: FastifyInstance, gateway: Gateway): void {
  const requests = new HostRequests(app.server)
  // Fastify then destroys all HTTP connections directly after `preClose`.
  const isForced = app.initialConfig.forceCloseConnections === true
  const hasOwnRequests = (): boolean => {
    const waiting = [...gateway.core.clients.all()].filter(
      ({ origin: { transport, listener }, blocked }) =>
        transport === 'sse' || (transport === 'api' && listener === 'public' && blocked),
    )
    return requests.count > waiting.length
  }
  app.addHook('preClose', async () => {
    requests.isClosing = true
    const closed = gateway.shutdown.closePages(() => !isForced && hasOwnRequests())
    // Otherwise the listener waits for the pages, and later hooks can end the application's own streams meanwhile.
    if (isForced) await closed
  })
  afterCloseHooks(app, () => {
    requests.stop()
    return gateway.stop()
  })
}

/** Saves history in an application that ends without finishing `close()`: by a signal, a failed start or `process.exit()`. */
function saveWith(app: FastifyInstance, gateway: Gateway, started: Promise<unknown>): void {
  const { clock, snapshot } = gateway.core
  const onExit = (): void => snapshot.saveAtExit()
  process.once('exit', onExit)
  const endSignals = beforeUnhandledSignal(() => started.then(() => gateway.stop()))
  let warning: Timer | undefined
  app.addHook('preClose', async () => {
    warning = clock.after(SLOW_CLOSE_MS, () => {
      snapshot.log.warn(
        { waitedMs: SLOW_CLOSE_MS },
        "history: not saved yet, because app.close() waits for the application's requests or close hooks. " +
          'End your own streams in a preClose hook',
      )
    })
  })
  afterCloseHooks(app, async () => {
    warning?.cancel()
    await gateway.stop()
    process.off('exit', onExit)
    endSignals()
  })
}

function checkRouteNames(routes: unknown): void {
  const names: readonly unknown[] = ROUTE_NAMES
  if (Array.isArray(routes) && routes.every((name) => names.includes(name))) return
  const expected = ROUTE_NAMES.map((name) => `"${name}"`).join(', ')
  throw new RespcastError(
    'ERR_CONFIG',
    `routes: expected an array of ${expected}, got ${JSON.stringify(routes)}`,
  )
}

/** @param implied Directives that describe the application's listener. They override the options. */
function configOf(options: EmbedOptions, implied: Readonly<Record<string, string>> = {}): Config {
  // The plugin has no admin listener.
  const ofListener = optionStatements({ 'admin-port': '0', ...implied }).map(
    (statement): Statement => ({ ...statement, where: "the application's listener" }),
  )
  const config = new Config(
    loadSources({
      file: options.file,
      fileWhere: 'option file',
      statements: [...optionStatements(options.directives ?? {}), ...ofListener],
      env: process.env,
      cwd: process.cwd(),
    }),
  )
  if (config.integer('http-port') !== 0) return config
  // `http-port 0` turns off the checks for public listeners, but not the application's listener.
  return configOf(options, { ...implied, 'http-port': '8080' })
}

/** Rejects TLS settings that the application's listener does not fulfill. */
function checkHttpTls(config: Config, app: FastifyInstance): void {
  if (!config.boolean('http-tls')) return
  if (!app.initialConfig.https) {
    throw new RespcastError(
      'ERR_CONFIG',
      "http-tls: the application owns the listener. Set Fastify's https option, and remove http-tls.",
    )
  }
  if (config.choice('http-tls-auth-clients') !== 'no') {
    throw new RespcastError(
      'ERR_CONFIG',
      "http-tls-auth-clients: the application owns the listener. Set requestCert in Fastify's https option, and " +
        'remove http-tls-auth-clients.',
    )
  }
}

/**
 * Creates the gateway. Without `http-bind`, the application's address is unknown until it listens. A configuration that is safe
 * on a public interface runs anywhere, with the public limits. Any other runs as a loopback configuration, and holds the
 * application to loopback.
 */
function gatewayFor(app: FastifyInstance, config: Config, options: EmbedOptions): Gateway {
  const { log = silentLog(), anyPort = false } = options
  const parts = { log, anyPort, withoutHttp: true }
  if (config.source('http-bind').kind !== 'default') return new Gateway({ ...parts, config })
  try {
    return new Gateway({ ...parts, config: configOf(options, { 'http-bind': '*' }) })
  } catch (unsafe) {
    if (!(unsafe instanceof RespcastError)) throw unsafe
    // This throws too if the error does not depend on the address.
    const gateway = new Gateway({ ...parts, config })
    const current = publicAddressOf(app.server)
    if (current !== undefined) throw publicListenerError(current, unsafe)
    const endCheck = rejectPublicListener(app.server, async (address) => {
      const error = publicListenerError(address, unsafe)
      log.error(error.message)
      await gateway.stop()
      return error
    })
    app.addHook('onClose', async () => endCheck())
    return gateway
  }
}

function publicListenerError(address: string, cause: RespcastError): RespcastError {
  const problem = `the application listens on ${address}, a public interface, and the configuration is only safe on loopback`
  return new RespcastError(cause.code, `${problem}: ${cause.message}`, { cause })
}

Object.defineProperty(respcast, Symbol.for('skip-override'), { value: true })

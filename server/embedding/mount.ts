import { Server as TlsServer } from 'node:tls'
import type { FastifyInstance } from 'fastify'
import { savesHistory } from '../config/files.ts'
import { loadSources } from '../config/load.ts'
import { optionStatements } from '../config/options.ts'
import type { Statement } from '../config/parse.ts'
import { checkRoutes, mountableRoutes } from '../config/routes.ts'
import { Config } from '../config/store.ts'
import { logValueWarnings } from '../config/warnings/value-warnings.ts'
import { asksForWorkers } from '../config/workers.ts'
import type { Timer } from '../base/clock.ts'
import { RespcastError } from '../base/errors.ts'
import { Gateway } from '../gateway.ts'
import { publicAddressOf, rejectPublicListener } from './host/listener.ts'
import { afterCloseHooks } from './host/close-hooks.ts'
import { visibleLogOf } from './host/log.ts'
import { HostRequests } from './host/requests.ts'
import { beforeUnhandledSignal } from './host/signals.ts'
import { respcastPlugin } from './plugin.ts'
import { ROUTE_NAMES } from '../http/route-names.ts'
import { silentLog, type LineLog } from '../base/log.ts'
import type { EmbedOptions } from './options.ts'

/** Before the 10 s after which Docker kills a process. */
const SLOW_CLOSE_MS = 5_000

/** What differs between a Fastify application and a server that Respcast is attached to. */
interface Host {
  /** Takes warnings about the configuration, unless the options have a logger. */
  readonly log: Pick<LineLog, 'warn'>
  /** Why closing may be slow, and the remedy. */
  readonly slowClose: string
}

/**
 * Starts a gateway, and adds its routes and `app.respcast` to a Fastify instance.
 *
 * @returns A function to call once the application has added its publish hooks. Messages of token sessions wait for that.
 */
export async function mount(
  app: FastifyInstance,
  options: EmbedOptions,
  host: Host,
): Promise<(isOverdue?: boolean) => void> {
  const { prefix, routes = ROUTE_NAMES } = options
  checkRouteNames(routes)
  const config = configOf(options)
  if (asksForWorkers(config)) {
    throw new RespcastError(
      'ERR_CONFIG',
      'workers: the application owns the process. Run several instances of it with the same upstream, and remove workers.',
    )
  }
  logValueWarnings(config, options.log ?? host.log, [routes])
  checkRoutes(config, routes)
  checkHttpTls(config, app)
  const gateway: Gateway = gatewayFor(app, config, options, () => started)
  if (options.log === undefined) {
    gateway.core.hooks.logTo(visibleLogOf(app))
    gateway.core.snapshot.log = visibleLogOf(app)
  }
  // The RESP port opens before the application can call `onPublish`.
  const endRegistration = gateway.core.hooks.beginRegistration()
  const started = gateway.start()
  if (savesHistory(config)) saveWith(app, gateway, started, host)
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
  return endRegistration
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
function saveWith(
  app: FastifyInstance,
  gateway: Gateway,
  started: Promise<unknown>,
  { slowClose }: Host,
): void {
  const { clock, snapshot } = gateway.core
  const onExit = (): void => snapshot.saveAtExit()
  process.once('exit', onExit)
  const endSignals = beforeUnhandledSignal(() => started.then(() => gateway.stop()))
  let warning: Timer | undefined
  app.addHook('preClose', async () => {
    warning = clock.after(SLOW_CLOSE_MS, () => {
      snapshot.log.warn({ waitedMs: SLOW_CLOSE_MS }, `history: not saved yet, because ${slowClose}`)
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
export function configOf(
  options: EmbedOptions,
  implied: Readonly<Record<string, string>> = {},
): Config {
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
  if (!app.initialConfig.https && !(app.server instanceof TlsServer)) {
    throw new RespcastError(
      'ERR_CONFIG',
      "http-tls: the application owns the listener. Set Fastify's https option or attach to an HTTPS server, and remove http-tls.",
    )
  }
  if (config.choice('http-tls-auth-clients') !== 'no') {
    throw new RespcastError(
      'ERR_CONFIG',
      'http-tls-auth-clients: the application owns the listener. Set requestCert in its HTTPS options, and ' +
        'remove http-tls-auth-clients.',
    )
  }
}

/**
 * Creates the gateway. Without `http-bind`, the application's address is unknown until it listens. A configuration that is safe
 * on a public interface runs anywhere, with the public limits. Any other runs as a loopback configuration, and holds the
 * application to loopback.
 */
function gatewayFor(
  app: FastifyInstance,
  config: Config,
  options: EmbedOptions,
  started: () => Promise<unknown>,
): Gateway {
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
      // A start that is still running would open the RESP port after the stop.
      await Promise.allSettled([started()])
      await gateway.stop()
      return error
    })
    app.addHook('onClose', async () => endCheck())
    return gateway
  }
}

function publicListenerError(address: string, cause: RespcastError): RespcastError {
  const problem = `the application listens on ${address}, a public interface, and the configuration is only safe on loopback (host 127.0.0.1)`
  return new RespcastError(cause.code, `${problem}: ${cause.message}`, { cause })
}

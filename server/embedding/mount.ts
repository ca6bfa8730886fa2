import type { FastifyInstance } from 'fastify'
import { savesHistory } from '../config/files.ts'
import { mountableRoutes } from '../config/routes.ts'
import type { Config } from '../config/store.ts'
import { logValueWarnings } from '../config/warnings/value-warnings.ts'
import type { Timer } from '../base/clock.ts'
import { RespcastError } from '../base/errors.ts'
import type { Core } from '../core.ts'
import { Gateway } from '../gateway.ts'
import { publicAddressOf, rejectPublicListener } from './host/listener.ts'
import { afterCloseHooks } from './host/close-hooks.ts'
import { emitWarningNow, problemLogOf, visibleLogOf } from './host/log.ts'
import { HostRequests } from './host/requests.ts'
import { beforeUnhandledSignal } from './host/signals.ts'
import { respcastPlugin } from './plugin.ts'
import { ROUTE_NAMES } from '../http/route-names.ts'
import type { Logger } from '../base/log.ts'
import type { StateFiles } from '../storage/directory-locks.ts'
import { declaredIn, generatedSecretOf } from './channels.ts'
import { checkedConfigOf, configOf } from './config.ts'
import { storedSecret, storeSecret } from './generated-secret.ts'
import type { EmbedOptions } from './options.ts'
import { claimStateFiles, noStateFiles } from './state.ts'
import { warnIfUnreachable } from './unreachable.ts'

/** Before the 10 s after which Docker kills a process. */
const SLOW_CLOSE_MS = 5_000

const SHARING =
  'To run several processes of one application, give them the same upstream. In tests, set the option testing: true.'

interface Mounted {
  /** To be called once the application has added its publish hooks. Messages of token sessions wait for that. */
  readonly endRegistration: (isOverdue?: boolean) => void
  readonly gateway: Gateway
  /** To be called when a borrowed server listens. */
  readonly noteListening: () => void
}

/**
 * Starts a gateway, and adds its routes and `app.respcast` to a Fastify instance.
 *
 * @param slowClose Why closing may be slow, and the remedy.
 */
export async function mount(
  app: FastifyInstance,
  options: EmbedOptions,
  slowClose: string,
): Promise<Mounted> {
  const config = checkedConfigOf(options, app)
  const log = options.log ?? problemLogOf(app, config)
  logValueWarnings(
    config,
    options.log ?? visibleLogOf(app),
    [options.routes ?? ROUTE_NAMES],
    declaredIn(options),
  )
  let state: StateFiles | undefined
  try {
    state = options.testing ? noStateFiles(log) : await claimStateFiles(config, log)
    const tokenLog = state.statePath(config.path('token-log-file'))
    const generated = tokenLog && generatedSecretOf(config)
    const stored = generated && storedSecret(tokenLog, log)
    const parts = { config: stored ? configOf(options, {}, stored) : config, log, state }
    const mounted = await start(app, options, parts, slowClose)
    if (generated && !stored) storeSecret(tokenLog, generated, log)
    return mounted
  } catch (error) {
    state?.locks.release()
    if (!(error instanceof RespcastError && error.code === 'ERR_DIR_IN_USE')) throw error
    throw new RespcastError(error.code, `${error.message} ${SHARING}`)
  }
}

interface Parts {
  readonly config: Config
  readonly log: Logger
  readonly state: StateFiles
}

async function start(
  app: FastifyInstance,
  options: EmbedOptions,
  parts: Parts,
  slowClose: string,
): Promise<Mounted> {
  const { prefix, routes = ROUTE_NAMES } = options
  const { config } = parts
  const gateway: Gateway = gatewayFor(app, parts, options, () => started)
  if (options.log === undefined) {
    gateway.core.hooks.logTo(visibleLogOf(app))
    gateway.core.snapshot.log = visibleLogOf(app)
  }
  // The RESP port opens before the application can call `onPublish`.
  const endRegistration = gateway.core.hooks.beginRegistration()
  const started = gateway.start()
  if (savesHistory(config))
    saveWith(app, gateway, started, { slowClose, signals: options.signals ?? true })
  await started
  stopWith(app, gateway)
  const { core, keepAlive, tracing } = gateway
  try {
    await app.register(respcastPlugin, {
      core,
      keepAlive,
      tracing,
      families: declaredIn(options),
      warningLog: options.log ?? visibleLogOf(app),
      routes: mountableRoutes(config, routes),
      ...(prefix && { prefix }),
    })
  } catch (error) {
    await gateway.stop()
    throw error
  }
  const endWatch = options.testing
    ? undefined
    : warnIfUnreachable(app, core, options.log ?? visibleLogOf(app, emitWarningNow))
  app.addHook('onListen', async () => announcePublisher(core))
  const noteListening = (): void => {
    endWatch?.()
    announcePublisher(core)
  }
  return { endRegistration, gateway, noteListening }
}

/** Makes the other gateways report an outage if this process dies. A script never listens, and may well exit without closing. */
function announcePublisher({ node, control }: Core): void {
  node.isPublisher = true
  // The first request may come before the next heartbeat.
  void control.sync()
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
  { slowClose, signals }: { readonly slowClose: string; readonly signals: boolean },
): void {
  const { clock, snapshot } = gateway.core
  const onExit = (): void => snapshot.saveAtExit()
  process.once('exit', onExit)
  const endSignals = signals
    ? beforeUnhandledSignal(() => started.then(() => gateway.stop()))
    : undefined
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
    endSignals?.()
  })
}

/**
 * Creates the gateway. Without `http-bind`, the application's address is unknown until it listens. A configuration that is safe
 * on a public interface runs anywhere, with the public limits. Any other runs as a loopback configuration, and holds the
 * application to loopback.
 */
function gatewayFor(
  app: FastifyInstance,
  { config, log, state }: Parts,
  options: EmbedOptions,
  started: () => Promise<unknown>,
): Gateway {
  const anyPort = Boolean(options.anyPort) && !options.testing
  const parts = { log, state, anyPort, withoutHttp: true, families: declaredIn(options) }
  if (config.source('http-bind').kind !== 'default') return new Gateway({ ...parts, config })
  try {
    return new Gateway({
      ...parts,
      config: configOf(options, { 'http-bind': '*' }, generatedSecretOf(config)),
    })
  } catch (unsafe) {
    if (!(unsafe instanceof RespcastError)) throw unsafe
    // This throws too if the error does not depend on the address.
    const gateway = new Gateway({ ...parts, config })
    const current = publicAddressOf(app.server)
    if (current !== undefined) throw publicListenerError(current, unsafe)
    const endCheck = rejectPublicListener(app.server, async (address) => {
      const error = publicListenerError(address, unsafe)
      options.log?.error(error.message)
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

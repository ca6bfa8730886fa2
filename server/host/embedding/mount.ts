import type { FastifyInstance } from 'fastify'
import { withChannels } from '../../backend/channels/payloads.ts'
import { throttled } from '../../backend/throttled.ts'
import { savesHistory } from '../../foundation/config/files.ts'
import { mountableRoutes } from '../../foundation/config/routes.ts'
import type { LoadedConfig } from '../../foundation/config/load.ts'
import { Config } from '../../foundation/config/store.ts'
import { logValueWarnings } from '../../foundation/config/warnings/value-warnings.ts'
import { shown, type LineLog, type Logger } from '../../foundation/base/log.ts'
import { RespcastServer } from '../server.ts'
import { ROUTE_NAMES } from '../../net/http/route-names.ts'
import { declaredIn, generatedSecretOf, withSecret } from './channels.ts'
import { checkEmbeddable, hasRedisPort, jobConfigOf, loadedConfigOf } from './config.ts'
import { handleOf, lossReportOf } from './create-handle.ts'
import { storedSecret, storeSecret } from './generated-secret.ts'
import { exposureOf, holdToLoopback } from './exposure.ts'
import { problemLogOf, visibleLogOf } from './host/log.ts'
import { HostRequests } from './host/requests.ts'
import type { EmbedOptions } from './options.ts'
import { respcastPlugin } from './plugin.ts'
import { keepAdminOpen } from './start/admin-listener.ts'
import { deferredMethods } from './start/deferred-methods.ts'
import { JobGateway } from './start/job.ts'
import { Starter } from './start/starter.ts'
import { noStateFiles, stateFilesOf, type ClaimableState } from './start/state.ts'
import { saveWith, stopAtSignal, stopWith } from './start/stop.ts'

interface Mounted {
  /** To be called once the application has added its publish hooks. Messages of token sessions wait for that. */
  readonly endRegistration: (isOverdue?: boolean) => void
  readonly respcast: RespcastServer
  /** The caller reports the application's server to it. */
  readonly starter: Starter
}

interface Parts {
  readonly loaded: LoadedConfig
  readonly config: Config
  readonly log: Logger
  /** Takes what the application has to see, also without the option `log`. */
  readonly visibleLog: LineLog
  readonly state: ClaimableState
}

/**
 * Creates a server, and adds its routes and `app.respcast` to a Fastify instance.
 *
 * @param slowClose Why closing may be slow, and the remedy.
 */
export async function mount(
  app: FastifyInstance,
  options: EmbedOptions,
  slowClose: string,
  loaded = loadedConfigOf(options),
): Promise<Mounted> {
  const { prefix, routes = ROUTE_NAMES, signals = true, testing } = options
  const config = new Config(loaded)
  checkEmbeddable(config, options, app)
  const log = options.log ?? problemLogOf(app, config)
  const visibleLog = options.log ?? visibleLogOf(app)
  logValueWarnings(config, visibleLog, [routes], declaredIn(options))
  const state = testing ? noStateFiles(log) : stateFilesOf(config, log)
  const parts = { loaded, config, log, visibleLog, state }
  const { config: running, unsafe } = exposureOf(loaded)
  const respcast = new RespcastServer({
    config: running,
    log,
    state,
    anyPort: Boolean(options.anyPort) && !testing,
    withoutHttp: true,
    templates: declaredIn(options),
  })
  if (unsafe)
    holdToLoopback(app, unsafe, (error) => {
      options.log?.error(error.message)
      return starter.stop()
    })
  if (options.log === undefined) {
    respcast.core.hooks.logTo(visibleLogOf(app))
    respcast.core.snapshot.log = visibleLogOf(app)
  }
  // The RESP port opens before the application can call `onPublish`.
  const endRegistration = respcast.core.hooks.beginRegistration()
  await respcast.loadTracing()
  const starter: Starter = decorate(app, respcast, parts, options)
  const { core, keepAlive, tracing } = respcast
  await app.register(respcastPlugin, {
    core,
    keepAlive,
    tracing,
    starter,
    routes: mountableRoutes(config, routes),
    ...(prefix && { prefix }),
  })
  const requests = new HostRequests(app.server)
  stopWith(app, respcast, starter, requests)
  if (savesHistory(config)) saveWith(app, respcast, starter, slowClose)
  if (signals && (savesHistory(config) || config.text('upstream') !== ''))
    stopAtSignal(app, respcast, starter, requests)
  if (app.server.listening) starter.noteServer()
  // These have clients without an HTTP server.
  if (testing || options.anyPort || hasRedisPort(config)) starter.start()
  return { endRegistration, respcast, starter }
}

/** Adds `app.respcast`. @returns What its calls go through. */
function decorate(
  app: FastifyInstance,
  respcast: RespcastServer,
  parts: Parts,
  options: EmbedOptions,
): Starter {
  const { config, visibleLog } = parts
  const templates = declaredIn(options)
  const methods = handleOf(respcast.core, respcast.tracing, visibleLog, templates)
  const starter = new Starter({
    respcast,
    methods,
    log: visibleLog,
    start: () => startWithState(respcast, parts),
    job: config.text('upstream') === '' ? undefined : jobGatewayOf(parts, options),
  })
  const report = throttled((text, cause) => {
    const isHidden = respcast.core.config.boolean('hide-user-data-from-log')
    visibleLog.warn({ cause: shown(String(cause), isHidden) }, text)
  })
  const deferred = {
    ...deferredMethods(methods, starter, report),
    // A configured secret is no part of the state.
    ...(generatedSecretOf(config) === undefined && { token: methods.token }),
  }
  const reportLoss = lossReportOf(respcast.core, visibleLog)
  // The application states the type: see `Register`.
  const typed = templates ? withChannels(deferred, templates, reportLoss) : deferred
  app.decorate('respcast', typed as typeof deferred)
  return starter
}

async function startWithState(
  respcast: RespcastServer,
  { loaded, config, log, visibleLog, state }: Parts,
): Promise<void> {
  await state.claim()
  const tokenLog = state.statePath(config.path('token-log-file'))
  const generated = tokenLog && generatedSecretOf(config)
  // Before the start, which creates the token log.
  const stored = generated && storedSecret(tokenLog, log)
  await respcast.start()
  if (stored) respcast.core.config.reload(withSecret(loaded, stored))
  else if (generated) storeSecret(tokenLog, generated, log)
  await keepAdminOpen(respcast, visibleLog)
}

function jobGatewayOf({ log, visibleLog }: Parts, options: EmbedOptions): JobGateway {
  return new JobGateway(async () => {
    const config = jobConfigOf(options)
    const state = noStateFiles(log)
    const respcast = new RespcastServer({ config, log, state, withoutHttp: true, isJob: true })
    await respcast.start()
    const methods = handleOf(respcast.core, respcast.tracing, visibleLog, declaredIn(options))
    return { respcast, methods }
  })
}

import { Server as TlsServer } from 'node:tls'
import type { FastifyInstance } from 'fastify'
import { RespcastError } from '../../foundation/base/errors.ts'
import { loadSources, overridden, type LoadedConfig } from '../../foundation/config/load.ts'
import { optionStatements } from '../../foundation/config/options.ts'
import type { Statement } from '../../foundation/config/parse.ts'
import { checkRoutes } from '../../foundation/config/routes.ts'
import { defaultSettings, Settings } from '../../foundation/config/settings.ts'
import { Config } from '../../foundation/config/store.ts'
import { asksForWorkers } from '../../foundation/config/workers.ts'
import { ROUTE_NAMES } from '../../net/http/route-names.ts'
import { channelDefaults } from './channels.ts'
import { operatorDefaults } from './operators.ts'
import type { EmbedOptions } from './options.ts'

type Directives = Readonly<Record<string, string>>

/** What the option `testing` overrides, besides the upstream. */
const TESTING = {
  port: '0',
  'tls-port': '0',
  'admin-port': '0',
  unixsocket: '',
  'history-save': 'no',
  'acl-autosave': 'no',
  // Test tools often listen on all interfaces. Only loopback clients get in.
  'http-bind': '127.0.0.1',
}

/** What a process without an HTTP server overrides. It must not decide what a new namespace begins with. */
const JOB = {
  port: '0',
  'admin-port': '0',
  'acl-autosave': 'no',
  'upstream-create-namespace': 'no',
}

/** Rejects what an embedded server cannot do. @throws RespcastError `ERR_CONFIG` */
export function checkEmbeddable(config: Config, options: EmbedOptions, app: FastifyInstance): void {
  const { routes = ROUTE_NAMES } = options
  checkOptionKinds(options)
  if (asksForWorkers(config)) {
    throw new RespcastError(
      'ERR_CONFIG',
      'workers: the application owns the process. Run several instances of it with the same upstream, and remove workers.',
    )
  }
  checkRoutes(config, routes)
  checkHttpTls(config, app)
}

/** Checks the options that are not directives. @throws RespcastError `ERR_CONFIG` */
export function checkOptionKinds(options: EmbedOptions): void {
  const { routes = ROUTE_NAMES } = options
  checkRouteNames(routes)
  for (const name of ['signals', 'testing'] as const) {
    if (typeof (options[name] ?? false) !== 'boolean')
      throw new RespcastError('ERR_CONFIG', `${name}: expected true or false`)
  }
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

/** See {@link loadedConfigOf}. */
export function configOf(...args: Parameters<typeof loadedConfigOf>): Config {
  return new Config(loadedConfigOf(...args))
}

/** The configuration of the gateway that takes a job's calls to the upstream. */
export function jobConfigOf(options: EmbedOptions): Config {
  return configOf(options, JOB)
}

/** Reports whether the application has asked for a listener for Redis clients. The default port says nothing about a process. */
export function hasRedisPort(config: Settings): boolean {
  const hasPort = config.integer('port') > 0 && config.source('port').kind !== 'default'
  return hasPort || config.integer('tls-port') > 0 || config.text('unixsocket') !== ''
}

function statementsOf(implied: Directives): Statement[] {
  return optionStatements(implied).map((each) => ({ ...each, where: "the application's listener" }))
}

/** Overrides directives with those that describe the application's listener. */
export function implying(loaded: LoadedConfig, implied: Directives): LoadedConfig {
  return overridden(loaded, statementsOf(implied))
}

/** Reads the file, the environment and the options. @param implied They override the options. */
export function loadedConfigOf(options: EmbedOptions, implied: Directives = {}): LoadedConfig {
  const ofListener = statementsOf({ ...(options.testing && TESTING), ...implied })
  const ofChannels = channelDefaults(options)
  const loaded = loadSources({
    file: options.file,
    fileWhere: 'option file',
    statements: [...optionStatements(options.directives ?? {}), ...ofListener],
    env: process.env,
    cwd: process.cwd(),
    defaults: (...args) => [...(ofChannels?.(...args) ?? []), ...operatorDefaults(...args)],
  })
  const standalone = options.testing
    ? [...defaultSettings()].filter(([name]) => name.startsWith('upstream'))
    : []
  const settings = new Map([...loaded.settings, ...standalone])
  if (new Settings(settings, loaded.cwd).integer('http-port') !== 0) return { ...loaded, settings }
  // `http-port 0` turns off the checks for public listeners, but not the application's listener.
  return implying({ ...loaded, settings }, { 'http-port': '8080' })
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

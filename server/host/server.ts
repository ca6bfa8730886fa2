import type { FastifyInstance } from 'fastify'
import type { Template } from '../backend/channels/template.ts'
import {
  bindAddress,
  hostAndPort,
  isLoopback,
  leavesLoopback,
} from '../foundation/base/addresses.ts'
import { atEndOfTurn, systemClock, type Clock } from '../foundation/base/clock.ts'
import { TLS_DIRECTIVES, tlsListeners, type AuthDirective } from '../foundation/config/listeners.ts'
import { readMetricsToken } from '../foundation/config/metrics-token.ts'
import type { DirectiveName } from '../foundation/config/directives.ts'
import type { Settings } from '../foundation/config/settings.ts'
import type { Config } from '../foundation/config/store.ts'
import { RespcastError } from '../foundation/base/errors.ts'
import { createCore, type Core } from './core.ts'
import { Shutdown } from './shutdown.ts'
import { changeTls, tlsOptions, type ServerTls } from '../net/transport/tls.ts'
import { createAdminApp } from '../net/http/admin.ts'
import { createPublicApp } from '../net/http/public.ts'
import { loadTracing, type Tracing } from '../net/http/tracing.ts'
import type { InheritedSockets, ListenerName } from '../net/transport/inherited-sockets.ts'
import type { Logger } from '../foundation/base/log.ts'
import type { WorkerLink } from '../foundation/base/worker-link.ts'
import { Metrics } from '../commands/metrics/metrics.ts'
import { nodeAddresses, type Bound, type NodeAddresses } from '../commands/stats/node-facts.ts'
import type { StateFiles } from '../foundation/storage/directory-locks.ts'
import { networkFetch } from '../access/token/verify/network-fetch.ts'
import { KeepAlive } from '../net/transport/keep-alive.ts'
import { fitOpenFiles, openFilesLimit } from '../foundation/config/open-files.ts'
import { WaitingSockets } from '../net/transport/waiting-sockets.ts'
import { listenTcp, type Listener, type TcpEndpoint } from '../net/transport/tcp.ts'

/**
 * The accept queue of an HTTP listener, which the kernel caps at `net.core.somaxconn`. A client that finds it full retransmits after
 * ever longer waits, so with a short queue the server sits idle during a reconnect storm.
 */
const HTTP_BACKLOG = 65_535

/** Options of a server. */
interface ServerParts {
  readonly config: Config
  readonly log: Logger
  readonly clock?: Clock
  /** SHUTDOWN was called, or a drain is over; the default stops the server. */
  readonly onShutdown?: () => void
  /** A port of 0 is any free port instead of none: for tests and for embedding. */
  readonly anyPort?: boolean
  /** The application has the public listener, and calls `openAdmin`. */
  readonly withoutHttp?: boolean
  readonly templates?: readonly Template[] | undefined
  /** Sockets that listen already, and take the place of those that directives name. */
  readonly sockets?: InheritedSockets | undefined
  /** The limit of open files; the default asks the system. */
  readonly openFiles?: number
  /** Set if this server is one of several `workers`. */
  readonly worker?: WorkerLink
  /** By default in `dir`. */
  readonly state?: StateFiles
  /** See `CoreParts`. */
  readonly isJob?: boolean
}

/** Addresses of a started server. */
export interface ServerAddresses {
  /** RESP over TCP and TLS, and Unix sockets. */
  readonly resp: readonly Listener[]
  /** Ports of the HTTP listeners; undefined where one is off. */
  readonly http: number | undefined
  readonly admin: number | undefined
}

/** The HTTP listeners, with the directive about certificates of their clients. */
const HTTP_AUTH = {
  public: 'http-tls-auth-clients',
  admin: 'admin-tls-auth-clients',
} as const satisfies Readonly<Record<string, AuthDirective>>

type HttpListener = keyof typeof HTTP_AUTH

/** The directives about where a listener is, and to whom it is open. */
const PLACES = {
  resp: { port: 'port', bind: 'bind' },
  http: { port: 'http-port', bind: 'http-bind' },
  admin: { port: 'admin-port', bind: 'admin-bind' },
} as const satisfies Readonly<Record<ListenerName, { port: DirectiveName; bind: DirectiveName }>>

/** The HTTP listeners by the names of their sockets. */
const SOCKET_NAMES = {
  public: 'http',
  admin: 'admin',
} as const satisfies Readonly<Record<HttpListener, ListenerName>>

const NO_SOCKETS: InheritedSockets = { resp: [], http: [], admin: [] }

/** The whole server: the core and its listeners, and the order in which they start and stop. */
export class RespcastServer {
  readonly core: Core
  readonly shutdown: Shutdown
  readonly #clock: Clock
  readonly #log: Logger
  readonly keepAlive: KeepAlive
  /** Set at the start, if `opentelemetry` is on. */
  tracing: Tracing | undefined
  readonly #listeners: Listener[] = []
  readonly #bound: Readonly<Record<keyof NodeAddresses, Bound[]>> = {
    resp: [],
    http: [],
    admin: [],
  }
  readonly #apps: { readonly listener: HttpListener; readonly app: FastifyInstance }[] = []
  /** Shared by all listeners that serve metrics. */
  #metrics: Metrics | undefined
  readonly #anyPort: boolean
  readonly #withoutHttp: boolean
  readonly #sockets: InheritedSockets
  readonly #waiting: Readonly<Record<HttpListener, WaitingSockets>>
  #metricsToken: string | undefined
  #stopping: Promise<void> | undefined

  /** @throws RespcastError The configuration cannot be used. */
  constructor(parts: ServerParts) {
    const { config, log } = parts
    this.#clock = parts.clock ?? systemClock
    this.#log = log
    this.#anyPort = parts.anyPort ?? false
    this.#withoutHttp = parts.withoutHttp ?? false
    this.#sockets = parts.sockets ?? NO_SOCKETS
    const openFiles = parts.openFiles ?? openFilesLimit()
    const lowered = openFiles === undefined ? undefined : fitOpenFiles(config, openFiles)
    if (lowered !== undefined && (parts.worker?.index ?? 0) === 0) log.warn(lowered)
    this.core = createCore({
      templates: parts.templates,
      config,
      log,
      clock: this.#clock,
      fetch: networkFetch,
      random: Math.random,
      atEndOfTurn,
      worker: parts.worker,
      state: parts.state,
      isJob: parts.isJob,
      shutdown: parts.onShutdown ?? (() => void this.stop()),
      stopListening: () => this.#stopListening(),
    })
    this.shutdown = new Shutdown(this.core)
    this.keepAlive = new KeepAlive(this.#clock, this.core.scheduler, config, Math.random)
    const { http } = this.core.counters
    this.#waiting = {
      public: new WaitingSockets(() => config.integer('http-max-connections'), http.public),
      admin: new WaitingSockets(() => config.integer('admin-max-connections'), http.admin),
    }
  }

  /**
   * Opens all listeners, or none: no peer is answered before the last of them is open.
   *
   * @throws RespcastError `ERR_LISTEN` names the port, the directive and the remedy; `ERR_CONFIG` a key file.
   */
  async start(): Promise<ServerAddresses> {
    try {
      await this.loadTracing()
      await this.core.start()
      this.#followTls()
      this.#followMetricsToken()
      await this.#openResp()
      const http = this.#withoutHttp ? undefined : await this.#openHttp('public')
      const admin = this.#withoutHttp ? undefined : await this.#openHttp('admin')
      this.core.node.addresses = nodeAddresses(this.core.config, this.#bound)
      this.core.admission.open()
      return { resp: this.#listeners, http, admin }
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  /** Sets {@link tracing}, for routes that are mounted before the start. @throws RespcastError */
  async loadTracing(): Promise<void> {
    if (this.core.config.boolean('opentelemetry')) this.tracing ??= await loadTracing()
  }

  /** Opens the admin listener of an embedded server that has started. It can be repeated after a failure. @throws RespcastError */
  async openAdmin(): Promise<void> {
    let isOpen = false
    try {
      await this.#openHttp('admin')
      isOpen = this.#stopping === undefined
    } finally {
      if (!isOpen) {
        this.#bound.admin.length = 0
        await Promise.all(this.#apps.splice(0).map(({ app }) => app.close()))
      }
    }
    this.core.node.addresses = nodeAddresses(this.core.config, this.#bound)
  }

  /** Stops without a drain, in the order of docs/internals/architecture.md. May be called again, with the same promise. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  async #stop(): Promise<void> {
    const { admission, drain } = this.core
    drain.stop()
    admission.close()
    for (const listener of this.#listeners) listener.close()
    // HTTP closes later: a page on SSE whose POST fails would take the stop for a network failure.
    await this.shutdown.closeAll(() => this.#stopListening())
    await Promise.all(this.#apps.map(({ app }) => app.close()))
    await this.core.stop()
    await this.tracing?.flush().catch((error: unknown) => {
      this.#log.warn({ reason: String(error) }, 'failed to export remaining spans')
    })
  }

  /** A balancer that still sends somebody here finds a closed port, and tries another. */
  #stopListening(): void {
    for (const listener of this.#listeners) listener.close()
    for (const { listener, app } of this.#apps) if (listener === 'public') app.server.close()
  }

  async #openResp(): Promise<void> {
    for (const { endpoint, directive, optional } of this.#endpoints()) {
      try {
        const listener = await listenTcp(endpoint, this.core)
        this.#listeners.push(listener)
        if (endpoint.kind === 'tcp' && endpoint.descriptor !== undefined)
          this.#requireAllowed('resp', listener)
        if (endpoint.kind !== 'unix') {
          this.#bound.resp.push({ host: listener.host, port: listener.port })
        }
      } catch (error) {
        if (optional && isAddressMissing(error)) continue
        throw explainListen(error, directive, '', this.#withoutHttp)
      }
    }
  }

  #endpoints(): { endpoint: TcpEndpoint; directive: string; optional: boolean }[] {
    const { config } = this.core
    const backlog = config.integer('tcp-backlog')
    const endpoints: { endpoint: TcpEndpoint; directive: string; optional: boolean }[] = []
    for (const descriptor of this.#sockets.resp) {
      const endpoint = { kind: 'tcp', host: '', port: 0, backlog, descriptor } as const
      endpoints.push({ endpoint, directive: 'port', optional: false })
    }
    for (const text of config.list('bind')) {
      const { host, optional } = bindAddress(text)
      const port = config.integer('port')
      if (this.#sockets.resp.length === 0 && (port > 0 || this.#anyPort)) {
        endpoints.push({
          endpoint: { kind: 'tcp', host, port, backlog },
          directive: 'port',
          optional,
        })
      }
      const tlsPort = config.integer('tls-port')
      if (tlsPort > 0) {
        const endpoint = {
          kind: 'tls',
          host,
          port: tlsPort,
          backlog,
          tls: tlsOptions(this.core.config, 'tls-auth-clients'),
        } as const
        endpoints.push({ endpoint, directive: 'tls-port', optional })
      }
    }
    const path = config.path('unixsocket')
    if (path !== '') {
      const mode = config.integer('unixsocketperm')
      endpoints.push({
        endpoint: { kind: 'unix', path, mode, isOpen: this.core.worker?.opensListeners === false },
        directive: 'unixsocket',
        optional: false,
      })
    }
    return endpoints
  }

  /**
   * Certificates are renewed under a running server: CONFIG SET tls-cert-file with the same name, or SIGHUP, reads it again. What
   * was read is put in force when the whole change is final, so that one that is refused changes nothing.
   */
  #followTls(): void {
    this.core.config.onReload(TLS_DIRECTIVES, tlsOfListeners, (next) => {
      const resp = next.get('tls-auth-clients')
      if (resp) for (const listener of this.#listeners) listener.setTls(resp)
      for (const { listener, app } of this.#apps) {
        const tls = next.get(HTTP_AUTH[listener])
        if (tls) changeTls(app.server, tls)
      }
    })
  }

  #createApp(listener: HttpListener): Promise<FastifyInstance> {
    const { core, keepAlive } = this
    const tls = core.config.boolean('http-tls')
      ? tlsOptions(core.config, HTTP_AUTH[listener])
      : undefined
    const waiting = this.#waiting[listener]
    const metrics = (): Metrics => {
      this.#metrics ??= new Metrics(core)
      this.#metrics.watchProcess()
      return this.#metrics
    }
    if (listener === 'public')
      return createPublicApp(core, keepAlive, waiting, tls, metrics, this.tracing)
    return createAdminApp(core, keepAlive, waiting, tls, metrics(), () => this.#metricsToken)
  }

  /** Serves HTTP on sockets that listen already. @returns The port of the first. */
  async #takeHttp(listener: HttpListener, descriptors: readonly number[]): Promise<number> {
    const name = SOCKET_NAMES[listener]
    const bound = this.#bound[name]
    for (const fd of descriptors) {
      const app = await this.#createApp(listener)
      this.#apps.push({ listener, app })
      // With a descriptor the runtime looks at nothing else. Fastify would open a second server for the host `localhost`.
      const options = { fd, host: '127.0.0.1', backlog: HTTP_BACKLOG }
      try {
        await app.listen(options)
      } catch (error) {
        throw explainListen(error, PLACES[name].port, `descriptor ${fd}`)
      }
      const address = app.server.address()
      if (address === null || typeof address === 'string') {
        const text = `${PLACES[name].port}: descriptor ${fd} is not a TCP socket`
        throw new RespcastError('ERR_LISTEN', text)
      }
      const place = { host: address.address, port: address.port }
      this.#requireAllowed(name, place)
      bound.push(place)
    }
    return bound[0]?.port ?? 0
  }

  /**
   * A socket that was handed over is no way around what is required beyond loopback: the directives judge that.
   *
   * @throws RespcastError `ERR_LISTEN`: it is where its directives do not lead.
   */
  #requireAllowed(listener: ListenerName, { host, port }: Bound): void {
    const { config } = this.core
    const place = PLACES[listener]
    const where = hostAndPort(host, port)
    const say = (directive: string, problem: string): never => {
      throw new RespcastError(
        'ERR_LISTEN',
        `${directive}: the inherited socket '${listener}' listens on ${where}, ${problem}`,
      )
    }
    if (config.integer(place.port) === 0 && !this.#anyPort)
      say(place.port, `but port 0 disables this listener. Set ${place.port} ${port}.`)
    if (!isLoopback(host) && !leavesLoopback(config.list(place.bind)))
      say(
        place.bind,
        `which is a public interface. Set ${place.bind} ${host}, or bind the socket to 127.0.0.1.`,
      )
  }

  #followMetricsToken(): void {
    const { config } = this.core
    this.#metricsToken = readMetricsToken(config)
    config.onReload(['metrics-token', 'metrics-token-file'], readMetricsToken, (next) => {
      this.#metricsToken = next
    })
  }

  async #openHttp(listener: HttpListener): Promise<number | undefined> {
    const { config } = this.core
    const name = SOCKET_NAMES[listener]
    const { port: directive, bind } = PLACES[name]
    // Workers share the public port, and each has an admin port of its own.
    const exclusive = listener === 'admin'
    const configured = config.integer(directive)
    const offset = exclusive && configured > 0 ? (this.core.worker?.index ?? 0) : 0
    const port = configured + offset
    const handedOver = this.#sockets[name]
    if (handedOver.length > 0) return this.#takeHttp(listener, handedOver)
    if (port === 0 && (this.#withoutHttp || !this.#anyPort)) return undefined
    let bound: number | undefined
    for (const text of config.list(bind).flatMap(eachAddress)) {
      const { host, optional } = bindAddress(text)
      const app = await this.#createApp(listener)
      this.#apps.push({ listener, app })
      try {
        // Any free port is the same one on every address.
        await app.listen({
          host,
          port: port === 0 ? (bound ?? 0) : port,
          exclusive,
          // Otherwise `::` would claim the IPv4 addresses a second time.
          ipv6Only:
            host === '::' && config.list(bind).some((each) => bindAddress(each).host === '0.0.0.0'),
          backlog: HTTP_BACKLOG,
        })
        bound ??= portOf(app)
        this.#bound[name].push({ host, port: bound })
      } catch (error) {
        if (optional && isAddressMissing(error)) continue
        throw explainListen(error, directive, hostAndPort(host, port), this.#withoutHttp)
      }
    }
    this.#log.debug({ directive, port: bound }, 'HTTP listener open')
    return bound
  }
}

function tlsOfListeners(settings: Settings): Map<AuthDirective, ServerTls> {
  return new Map(tlsListeners(settings).map((auth) => [auth, tlsOptions(settings, auth)]))
}

/**
 * Reads the certificates of every listener that speaks TLS, and opens none.
 *
 * @throws RespcastError `ERR_CONFIG`: they cannot be used.
 */
export function checkTls(settings: Settings): void {
  tlsOfListeners(settings)
}

/** `localhost` may be two addresses. Fastify would open a second server for the other, without this server's limits. */
function eachAddress(text: string): string[] {
  return text === 'localhost' ? ['127.0.0.1', '-::1'] : [text]
}

function systemCode(error: unknown): string {
  const cause = error instanceof RespcastError ? error.cause : error
  return (cause as NodeJS.ErrnoException | undefined)?.code ?? ''
}

function isAddressMissing(error: unknown): boolean {
  return ['EADDRNOTAVAIL', 'EAFNOSUPPORT', 'EPROTONOSUPPORT'].includes(systemCode(error))
}

/**
 * Explains why a listener could not be opened, with port, directive and remedy. Errors that are not the system's are
 * returned as they are.
 *
 * @param where Its address; an error of a RESP listener names it already.
 * @param isEmbedded The remedy names the plugin's option instead of a flag.
 */
export function explainListen(
  error: unknown,
  directive: string,
  where = '',
  isEmbedded = false,
): unknown {
  const code = systemCode(error)
  if (code === '') return error
  const message =
    error instanceof RespcastError ? error.message : `cannot listen on ${where}: ${code}`
  const setting = isEmbedded ? `the option directives['${directive}']` : `--${directive} <port>`
  const remedy =
    code === 'EADDRINUSE'
      ? `The address is already in use. Choose another port with ${setting}, or 0 to disable this listener.`
      : code === 'EACCES'
        ? `Permission denied. Choose a port above 1023: ${setting}.`
        : `Check ${directive} and its bind address.`
  return new RespcastError('ERR_LISTEN', `${directive}: ${message}. ${remedy}`, { cause: error })
}

function portOf(app: FastifyInstance): number {
  const address = app.server.address()
  return address !== null && typeof address === 'object' ? address.port : 0
}

import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { PublishHook } from '../../../shared/protocol/hook/publish-hook.ts'
import type { Family } from '../../library/channels/family.ts'
import { stoppedError } from '../../api/in-process.ts'
import { systemClock } from '../../base/clock.ts'
import { configOf } from '../config.ts'
import { emitWarning } from '../host/log.ts'
import type { EmbeddedOptions } from '../options.ts'
import { PROFILE, type Profile } from '../profile.ts'
import { DEFAULT_PREFIX, type Running } from '../run-on.ts'
import { isDevelopment } from './environment.ts'
import { takeOver } from './handover.ts'
import { Instance, type Declaration } from './instance.ts'
import {
  adopt,
  answerUnavailable,
  isAvailable,
  watchServers,
  type RequestEvent,
} from './servers.ts'

const DIRECTIVES: Profile['directives'] = {
  'token-merge-channel-rechecks': 'yes',
  // A revocation is kept this long. Tokens of the route live 15 minutes.
  'jwt-max-lifetime': '3600',
  'upstream-share-memory': 'yes',
}

/** Every page retries a start that fails, so its error is logged at most this often. */
const REPEAT_MS = 60_000

const REPLACED =
  'embed() was called again with other channels, which replace the first ones and their hooks. Call it in one module, and import the result'

interface Declared extends Declaration {
  readonly options: EmbeddedOptions
  readonly templates: string
  /** With its final slash. */
  readonly prefix: string
}

/**
 * The embedded Respcast of a process, across edits and servers. It starts at its first use: a call, or a request below the prefix. It
 * stops when the last server closes or `embed` is called again, and starts again at the next use.
 */
export class Host {
  #declared!: Declared
  #instance: Instance | undefined
  /** Resolves when every earlier instance has stopped. */
  #stopped: Promise<unknown> = Promise.resolve()
  /** With those that are closing. */
  readonly #servers = new Set<Server>()
  readonly #releases = new Map<Server, () => void>()
  /** The loops of `consume` that wait for a server. */
  readonly #waiting = new Set<() => void>()
  #calls = 0
  /** The last server has closed, so a later call must not keep the process alive. */
  #hasClosed = false
  /** A newer thread has taken over. */
  #isRetired = false
  readonly #reportedMs = new Map<string, number>()

  constructor() {
    watchServers((server) => this.#adopt(server))
  }

  /** The latest call of `embed`. */
  get declaration(): Declaration {
    return this.#declared
  }

  /** Puts a call of `embed` in effect. */
  declare(given: EmbeddedOptions, families: readonly Family[]): void {
    const templates = families.map(({ template }) => template).join(' ')
    const before = (this.#declared as Declared | undefined)?.templates ?? templates
    const profile: Profile = { directives: DIRECTIVES, expectsProxy: isDevelopment() }
    const options = { ...given, [PROFILE]: profile }
    const prefix = (given.prefix ?? DEFAULT_PREFIX).replace(/\/?$/, '/')
    this.#declared = { options, templates, prefix, hooks: new Map() }
    if (before !== templates && !isDevelopment() && !given.testing) this.report(REPLACED)
    void this.stop()
    this.#reportedMs.clear()
    this.#hasClosed = false
    this.#wake()
    for (const server of this.#servers) if (!this.#wants(server)) this.#release(server)
    const named = given.server as Server | number | undefined
    if (typeof named === 'object' && isAvailable(named)) this.#adopt(named)
    else this.#startUnlessLazy()
  }

  /** Adds a hook to the declaration. As with `attach`, the first of a pattern applies, unless an edit brings another. */
  addHook(pattern: string, hook: PublishHook): void {
    const { hooks } = this.#declared
    const isNew = !hooks.has(pattern)
    if (isNew || isDevelopment()) hooks.set(pattern, hook)
    if (isNew) this.#instance?.addHook(pattern)
  }

  /** Runs a call once Respcast has started. Calls keep their order. */
  async call<Result>(run: (running: Running) => Result | Promise<Result>): Promise<Result> {
    this.#calls++
    try {
      return await run(await this.#use().started)
    } finally {
      if (--this.#calls === 0 && this.#hasClosed) void this.stop()
    }
  }

  /** Resolves when the process has a server or a running Respcast, when `embed` is called again, or at the signal. A build has neither. */
  whenServing(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      if (this.#instance || this.#servers.size > 0 || signal?.aborted) return resolve()
      this.#waiting.add(resolve)
      signal?.addEventListener('abort', () => resolve(), { once: true })
    })
  }

  /** Stops Respcast until its next use. */
  async stop(): Promise<void> {
    const stopping = this.#instance?.stop()
    this.#instance = undefined
    if (stopping) this.#stopped = Promise.all([this.#stopped, this.#reported(stopping)])
    await this.#stopped
  }

  /** Logs a problem, unless it has been logged recently. */
  report(text: string, error?: unknown): void {
    const config = this.#instance?.running?.gateway.core.config
    const isHidden = config?.boolean('hide-user-data-from-log') === true
    const fields = error instanceof Error && !isHidden ? { cause: error.message } : {}
    const nowMs = systemClock.monotonicMs()
    if (nowMs - (this.#reportedMs.get(text) ?? -Infinity) < REPEAT_MS) return
    this.#reportedMs.set(text, nowMs)
    const { log } = this.#declared.options
    if (log) log.error(fields, text)
    else emitWarning(fields, text)
  }

  #use(): Instance {
    if (this.#isRetired) throw stoppedError()
    if (this.#instance) return this.#instance
    const instance = (this.#instance = new Instance(this.#declared, this.#servers, this.#stopped))
    instance.started.catch((error: unknown) => {
      if (this.#instance === instance) this.#instance = undefined
      // A call that is not awaited, or a page, has no other way to learn the cause.
      this.report('Respcast cannot start', error)
    })
    this.#wake()
    return instance
  }

  /** Redis clients publish without any use in this process. Reading the configuration also reports its mistakes at the start. */
  #startUnlessLazy(): void {
    if (this.#instance || this.#isRetired || !this.#isListening) return
    try {
      const config = configOf(this.#declared.options)
      const hasPort = config.integer('port') > 0 || config.integer('tls-port') > 0
      const { anyPort } = this.#declared.options
      if (hasPort || anyPort || config.text('unixsocket') || config.text('upstream')) this.#use()
    } catch (error) {
      this.report('Respcast cannot start', error)
    }
  }

  get #isListening(): boolean {
    return [...this.#servers].some((server) => server.listening)
  }

  #wants(server: Server): boolean {
    const { server: named = server } = this.#declared.options
    return named === server || named === (server.address() as AddressInfo | null)?.port
  }

  #adopt(server: Server): void {
    if (!this.#wants(server)) return
    let hasPages = false
    const release = adopt(server, {
      claims: ({ url = '' }) => url.startsWith(this.#declared.prefix),
      serve: (event, pass) => {
        hasPages = true
        this.#serve(event, pass)
      },
      onClose: (drained) => this.#onClose(server, hasPages, drained),
    })
    this.#servers.add(server)
    this.#releases.set(server, release)
    this.#hasClosed = false
    takeOver(() => {
      this.#isRetired = true
      void this.stop()
    })
    this.#instance?.group.emit('listening')
    this.#startUnlessLazy()
    this.#wake()
  }

  #release(server: Server): void {
    this.#releases.get(server)?.()
    this.#releases.delete(server)
    this.#servers.delete(server)
  }

  #serve(event: RequestEvent, pass: () => void): void {
    if (this.#instance?.running) {
      const [name, ...args] = event
      if (!this.#instance.group.emit(name, ...args)) pass()
      return
    }
    // A page that connects now would keep the closing server open.
    if (this.#isRetired || !this.#isListening) return answerUnavailable(event)
    this.#use().started.then(
      () => this.#serve(event, pass),
      () => answerUnavailable(event),
    )
  }

  async #onClose(server: Server, hasPages: boolean, drained: Promise<void>): Promise<void> {
    const hasOthers = [...this.#servers].some((other) => other !== server && other.listening)
    const stays = hasOthers || this.#declared.options.testing
    const instance = this.#instance
    if (instance && !stays) void this.#reported(instance.stop(drained))
    else if (instance && hasPages) void instance.disconnectPages()
    await drained
    this.#release(server)
    if (stays) return
    this.#hasClosed = !this.#isListening
    await this.stop()
    this.#startUnlessLazy()
  }

  #reported(stopping: Promise<void>): Promise<void> {
    return stopping.catch((error: unknown) => this.report('failed to stop', error))
  }

  #wake(): void {
    for (const resolve of this.#waiting) resolve()
    this.#waiting.clear()
  }
}

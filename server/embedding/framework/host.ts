import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { PublishHook } from '../../../shared/protocol/hook/publish-hook.ts'
import type { Warn } from '../../library/channels/decide.ts'
import type { Family } from '../../library/channels/family.ts'
import { stoppedError } from '../../api/in-process.ts'
import { checkHookPattern } from '../../config/warnings/rule-warnings.ts'
import { configOf } from '../config.ts'
import { EXPECTS_PROXY } from '../expected-proxy.ts'
import { publicAddressOf } from '../host/listener.ts'
import type { EmbeddedOptions } from '../options.ts'
import { DEFAULT_PREFIX } from '../run-on.ts'
import { isDevelopment } from './environment.ts'
import { takeOver } from './handover.ts'
import { Instance, type Declaration, type Started } from './instance.ts'
import { reporterOf } from './problems.ts'
import {
  adopt,
  answerUnavailable,
  isAvailable,
  watchServers,
  type RequestEvent,
} from './servers.ts'

const REPLACED =
  'embed() was called again, which replaces the earlier channels and hooks. Call it in one module, and import the result'

interface Declared extends Declaration {
  readonly options: EmbeddedOptions
  readonly families: readonly Family[]
  readonly templates: string
  /** With its final slash. */
  readonly prefix: string
  readonly report: Warn
}

/**
 * The embedded Respcast of a process, across edits and servers. It starts at its first use: a call, or a request below the prefix. It
 * stops when the last server closes or `embed` is called again, and starts again at the next use.
 */
export class Host {
  #declared!: Declared
  #instance: Instance | undefined
  /** The one before it, which may still be stopping. */
  #previous: Instance | undefined
  /** Resolves when every earlier instance has stopped. */
  #stopped: Promise<unknown> = Promise.resolve()
  /** With those that are closing. Each has the function that releases it. */
  readonly #servers = new Map<Server, () => void>()
  /** The loops of `consume` that wait for a server. */
  readonly #waiting = new Set<() => void>()
  #calls = 0
  /** The last server has closed, so a later call must not keep the process alive. */
  #hasClosed = false
  /** A newer thread has taken over. */
  #isRetired = false

  constructor() {
    watchServers((server) => this.#adopt(server))
  }

  /** The latest call of `embed`. */
  get declaration(): Declaration {
    return this.#declared
  }

  get isRunning(): boolean {
    return this.#instance?.running !== undefined
  }

  /** Puts a call of `embed` in effect. */
  declare(given: EmbeddedOptions, families: readonly Family[]): void {
    const before = this.#declared as Declared | undefined
    const templates = families.map(({ template }) => template).join(' ')
    this.#declared = {
      options: { ...given, [EXPECTS_PROXY]: isDevelopment() } as EmbeddedOptions,
      families,
      templates,
      prefix: (given.prefix ?? DEFAULT_PREFIX).replace(/\/?$/, '/'),
      hooks: new Map(),
      report: reporterOf(given.log, () => this.#instance?.hidesUserData === true),
    }
    const isLoss = before && (before.templates !== templates || before.hooks.size > 0)
    if (isLoss && !isDevelopment() && !given.testing) this.report(REPLACED)
    void this.stop()
    this.#hasClosed = false
    this.#wake()
    for (const server of this.#servers.keys()) if (!this.#wants(server)) this.#release(server)
    const named = given.server as Server | number | undefined
    if (typeof named === 'object' && isAvailable(named)) this.#adopt(named)
    else this.#startUnlessLazy()
  }

  /** Adds a hook to the declaration. In development, an edit may replace it. @throws RespcastError It could never run. */
  addHook(pattern: string, hook: PublishHook): void {
    const { hooks, families } = this.#declared
    if (!(hooks.has(pattern) && isDevelopment())) {
      checkHookPattern(pattern, [...hooks.keys()], families)
      this.#instance?.addHook(pattern)
    }
    hooks.set(pattern, hook)
  }

  /** Runs a call once Respcast has started. Calls keep their order. */
  async call<Result>(run: (running: Started) => Result | Promise<Result>): Promise<Result> {
    this.#calls++
    try {
      // A stop waits for the hooks, so their own calls cannot wait for the next start.
      const instance = this.#previous?.runsHooks ? this.#previous : this.#use()
      return await run(await instance.started)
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
    const instance = this.#instance
    this.#instance = undefined
    if (instance) {
      this.#previous = instance
      const stopped = this.#reported(instance.stop()).then(() => {
        if (this.#previous === instance) this.#previous = undefined
      })
      this.#stopped = this.#stopped.then(() => stopped)
    }
    await this.#stopped
  }

  /** Logs a problem, unless it has been logged recently. */
  report(text: string, cause?: unknown): void {
    this.#declared.report(text, cause)
  }

  #use(): Instance {
    if (this.#isRetired) throw stoppedError()
    if (this.#instance) return this.#instance
    const instance = (this.#instance = new Instance(this.#declared, this.#servers, this.#stopped))
    instance.started.then(
      // After a shutdown, the warning for a job that never listens would be wrong.
      () => this.#hasClosed && instance.group.emit('listening'),
      (error: unknown) => {
        if (this.#instance === instance) this.#instance = undefined
        // A call that is not awaited, or a page, has no other way to learn the cause.
        this.report('Respcast cannot start', error)
      },
    )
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
    return [...this.#servers.keys()].some((server) => server.listening)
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
        this.#serve(server, event, pass)
      },
      onClose: (drained) => this.#onClose(server, hasPages, drained),
    })
    this.#servers.set(server, release)
    this.#hasClosed = false
    takeOver(() => {
      this.#isRetired = true
      void this.stop()
    })
    this.#instance?.group.emit('listening')
    if (publicAddressOf(server)) void this.#restartIfUnsafe()
    this.#startUnlessLazy()
    this.#wake()
  }

  /** One that started without a public server was checked only for loopback. Its restart fails with the reason. */
  async #restartIfUnsafe(): Promise<void> {
    const instance = this.#instance
    const running = await instance?.started.catch(() => undefined)
    const isUnsafe = running?.gateway.core.config.source('http-bind').kind === 'default'
    if (!isUnsafe || this.#instance !== instance) return
    void this.stop()
    this.#use()
  }

  #release(server: Server): void {
    this.#servers.get(server)?.()
    this.#servers.delete(server)
  }

  #serve(server: Server, event: RequestEvent, pass: () => void): void {
    // A server listens again before the last one has drained.
    if (this.#instance?.isClosing && server.listening) void this.stop()
    const instance = this.#instance
    // A new page would keep a closing server open. An instance that closes with it rejects those itself.
    if (this.#isRetired || !(server.listening || instance?.isClosing))
      return answerUnavailable(event)
    const [name, ...args] = event
    if (instance?.running) {
      if (!instance.group.emit(name, ...args)) pass()
      return
    }
    this.#use().started.then(
      () => this.#serve(server, event, pass),
      () => answerUnavailable(event),
    )
  }

  async #onClose(server: Server, hasPages: boolean, drained: Promise<void>): Promise<void> {
    const hasOthers = [...this.#servers.keys()].some((other) => other !== server && other.listening)
    const stays = hasOthers || this.#declared.options.testing
    const instance = this.#instance
    if (instance && !stays) void this.#reported(instance.stop(drained))
    else if (instance && hasPages) void instance.disconnectPages()
    await drained
    if (!server.listening) this.#release(server)
    if (stays) return
    this.#hasClosed = !this.#isListening
    if (this.#hasClosed || this.#instance?.isClosing) await this.stop()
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

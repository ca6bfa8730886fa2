import type { Server } from 'node:http'
import type { PublishHook } from '../../../../shared/protocol/hook/publish-hook.ts'
import type { Template } from '../../../backend/channels/template.ts'
import { stoppedError } from '../../../net/api/in-process.ts'
import { systemClock, type Timer } from '../../../foundation/base/clock.ts'
import { publicAddressOf } from '../host/listener.ts'
import type { EmbeddedOptions } from '../options.ts'
import type { Running } from '../run-on.ts'
import { retryDelayMs, unavailableError } from '../start/unavailable.ts'
import { answerUnavailable, type RequestEvent } from './adopt.ts'
import { Declaration } from './declaration.ts'
import { takeOver } from './handover.ts'
import { Instance } from './instance.ts'
import { Servers, type Closing } from './servers.ts'

type State =
  /** The next use starts an instance. */
  | { readonly name: 'idle' }
  | { readonly name: 'active'; readonly instance: Instance }
  /** The last server is closing. The instance admits no more pages, and serves calls until that has drained. */
  | { readonly name: 'closing'; readonly instance: Instance }
  /** Every use fails at once, until `retry` makes it idle. */
  | { readonly name: 'failed'; readonly error: unknown; readonly retry: Timer }
  /** A newer thread has taken over. It is final. */
  | { readonly name: 'retired' }

const IDLE = { name: 'idle' } as const

/**
 * The embedded Respcast of a process, across edits and servers. Its first use creates an instance: a call, or a request below the
 * prefix. That stops when the last server closes or `embed` is called again.
 */
export class Host {
  readonly servers: Servers
  #declaration!: Declaration
  #state: State = IDLE
  /** The last instance that was stopped. It may still be stopping. */
  #previous: Instance | undefined
  /** The failed starts since the last successful one. */
  #failures = 0
  #calls = 0
  /** The loops of `consume` that wait for a server. */
  readonly #waiting = new Set<() => void>()

  constructor() {
    this.servers = new Servers({
      named: () => this.#declaration.options.server as Server | number | undefined,
      prefix: () => this.#declaration.prefix,
      onServer: (server) => this.#onServer(server),
      serve: (...request) => this.#serve(...request),
      onClose: (closing) => this.#onClose(closing),
    })
  }

  /** The latest call of `embed`. */
  get declaration(): Declaration {
    return this.#declaration
  }

  get instance(): Instance | undefined {
    return 'instance' in this.#state ? this.#state.instance : undefined
  }

  /** Puts a call of `embed` in effect. */
  declare(options: EmbeddedOptions, templates: readonly Template[]): void {
    const before = this.#declaration as Declaration | undefined
    this.#declaration = new Declaration(options, templates, () => this.instance?.hidesUserData)
    if (before) this.#declaration.reportLossOf(before)
    this.#failures = 0
    this.#enter(IDLE)
    this.#wake()
    this.servers.review()
    this.#startUnlessLazy()
  }

  /** @throws RespcastError The hook could never run. */
  addHook(pattern: string, hook: PublishHook): void {
    this.#declaration.addHook(pattern, hook, () => this.instance?.addHook(pattern))
  }

  /** Runs a call once Respcast is mounted. Calls keep their order. */
  async call<Result>(run: (running: Running) => Result | Promise<Result>): Promise<Result> {
    this.#calls++
    try {
      this.servers.search()
      // A stop waits for the hooks, so their own calls cannot wait for the next start.
      const instance = this.#previous?.runsHooks ? this.#previous : this.#use()
      const running = await instance.mounted.catch((error: unknown) => {
        throw unavailableError(error)
      })
      return await run(running)
    } finally {
      // A call after the shutdown must not keep the process alive.
      if (--this.#calls === 0 && this.servers.phase === 'closed') void this.stop()
    }
  }

  /** Resolves when the process has a server or uses Respcast, when `embed` is called again, or at the signal. A build does neither. */
  whenUsed(signal: AbortSignal | undefined): Promise<void> {
    this.servers.search()
    return new Promise((resolve) => {
      if (this.instance || this.servers.isListening || signal?.aborted) return resolve()
      this.#waiting.add(resolve)
      signal?.addEventListener('abort', () => resolve(), { once: true })
    })
  }

  /** Stops Respcast until its next use. */
  async stop(): Promise<void> {
    this.#enter(IDLE)
    await this.#previous?.stopped
  }

  /** The only place where the state changes. It ends what the next state does not keep. */
  #enter(next: State): void {
    const [state, instance] = [this.#state, this.instance]
    if (state.name === 'retired') return
    this.#state = next
    if (state.name === 'failed') state.retry.cancel()
    if (!instance || instance === this.instance) return
    this.#previous = instance
    instance.stop()
  }

  #use(): Instance {
    const state = this.#state
    if ('instance' in state) return state.instance
    if (state.name === 'retired') throw stoppedError()
    if (state.name === 'failed') throw unavailableError(state.error)
    const instance: Instance = new Instance(this.#declaration, this.servers, this.#previous, {
      hasFailedBefore: this.#failures > 0,
      onRunning: () => (this.#failures = 0),
      onFailure: (error) => this.instance === instance && this.#fail(error),
    })
    this.#enter({ name: 'active', instance })
    this.#wake()
    return instance
  }

  #fail(error: unknown): void {
    // A call that is not awaited, or a page, has no other way to learn the cause.
    this.#declaration.report('Respcast cannot start', error)
    const retry = systemClock.after(retryDelayMs(this.#failures++), () => {
      this.#enter(IDLE)
      this.#startUnlessLazy()
    })
    this.#enter({ name: 'failed', error, retry })
  }

  #startUnlessLazy(): void {
    if (this.#state.name !== 'idle' || !this.servers.isListening) return
    try {
      if (this.#declaration.hasOtherClients()) this.#use()
    } catch (error) {
      this.#fail(error)
    }
  }

  #onServer(server: Server | undefined): void {
    takeOver(() => this.#enter({ name: 'retired' }))
    this.instance?.group.emit('listening')
    if (server && publicAddressOf(server)) void this.#restartIfUnsafe()
    this.#startUnlessLazy()
    this.#wake()
  }

  /** One that was mounted without a public server was checked only for loopback. Its restart fails with the reason. */
  async #restartIfUnsafe(): Promise<void> {
    const { instance } = this
    const running = await instance?.mounted.catch(() => undefined)
    const isUnsafe = running?.respcast.core.config.source('http-bind').kind === 'default'
    if (!isUnsafe || this.instance !== instance) return
    this.#enter(IDLE)
    this.#use()
  }

  #serve(server: Server, event: RequestEvent, pass: () => void): void {
    // A server listens again before the last one has drained.
    if (this.#state.name === 'closing' && server.listening) this.#enter(IDLE)
    const { name } = this.#state
    // A new page would keep a closing server open. An instance that closes with it rejects those itself.
    const isOpen =
      name === 'closing' || (server.listening && name !== 'failed' && name !== 'retired')
    if (!isOpen) return answerUnavailable(event)
    const instance = this.#use()
    if (instance.running) {
      const [kind, ...args] = event
      if (!instance.group.emit(kind, ...args)) pass()
      return
    }
    instance.mounted.then(
      () => this.#serve(server, event, pass),
      () => answerUnavailable(event),
    )
  }

  async #onClose({ hasPages, isLast, drained }: Closing): Promise<void> {
    const { instance } = this
    const stays = !isLast || this.#declaration.options.testing
    if (instance && !stays) {
      this.#enter({ name: 'closing', instance })
      instance.stop(drained)
    } else if (instance && hasPages) void instance.disconnectPages()
    await drained
    if (stays) return
    if (this.servers.phase === 'closed' || this.#state.name === 'closing') await this.stop()
    this.#startUnlessLazy()
  }

  #wake(): void {
    for (const resolve of this.#waiting) resolve()
    this.#waiting.clear()
  }
}

// A process has Respcast's state only once it has had an HTTP server. Jobs, builds and scripts import the same module as the web
// process: they must neither take its folder, nor carry that folder's bans to another upstream.

import { formatPosition } from '../../../../shared/protocol/position.ts'
import { BackendError } from '../../../../shared/operations/error.ts'
import type { CallOptions } from '../../../../shared/operations/methods.ts'
import { stoppedError } from '../../../net/api/in-process.ts'
import { keepProcessAlive, systemClock, type Timer } from '../../../foundation/base/clock.ts'
import type { LineLog } from '../../../foundation/base/log.ts'
import type { RespcastServer } from '../../server.ts'
import type { RespcastMethods } from '../handle.ts'
import type { JobGateway } from './job.ts'
import { isInUse } from './state.ts'
import { noServerError, retryDelayMs, unavailableError } from './unavailable.ts'

/** An application may call a method this long before it listens. */
const SERVER_WAIT_MS = 10_000

/** Calls wait this long for a folder in use, which covers the stop of the previous process. */
const FOLDER_WAIT_MS = 5_000
const FOLDER_POLL_MS = 50

type Phase =
  /** The process has had no server. Calls wait for one, or for the job's gateway to join the fleet. */
  | { readonly name: 'dormant' }
  /** Calls wait. */
  | { readonly name: 'starting' }
  /** Another process keeps the folder. Calls fail, and the start is retried. */
  | { readonly name: 'blocked'; readonly error: unknown }
  | { readonly name: 'failed'; readonly error: unknown }
  | { readonly name: 'running' }
  | { readonly name: 'stopped' }
  /** It was closed before it ran. */
  | { readonly name: 'cancelled' }

interface WaitingCall {
  /** Passes it to Respcast that takes calls now. */
  run(): void
  fail(error: unknown): void
}

interface StarterParts {
  readonly respcast: RespcastServer
  /** Those of that Respcast. */
  readonly methods: RespcastMethods
  /** Takes the folder, and starts Respcast. It can be repeated after `ERR_DIR_IN_USE`. */
  readonly start: () => Promise<void>
  /** Undefined without an upstream. */
  readonly job: JobGateway | undefined
  readonly log: LineLog
}

/** Starts an embedded Respcast when its process turns out to serve clients, and routes the application's calls until then. */
export class Starter {
  /** Resolves when Respcast runs, and rejects with the error of a start that is not retried here. It may never settle. */
  readonly started: Promise<void>
  /** The position before the first message. Unknown with an upstream. */
  firstPosition: string | undefined
  readonly #parts: StarterParts
  readonly #outcome = Promise.withResolvers<void>()
  readonly #waiting = new Set<WaitingCall>()
  #phase: Phase = { name: 'dormant' }
  #hasServer = false
  #attempt = Promise.resolve()
  #retry: Timer | undefined
  #stopping: Promise<void> | undefined

  constructor(parts: StarterParts) {
    this.#parts = parts
    this.started = this.#outcome.promise
    this.started.catch(() => {})
  }

  get phase(): Phase['name'] {
    return this.#phase.name
  }

  /** Calls and requests go straight to Respcast, which answers for itself after a stop. */
  get isDirect(): boolean {
    return this.#phase.name === 'running' || this.#phase.name === 'stopped'
  }

  /** The process has no server, and calls go to the fleet. */
  get isJob(): boolean {
    return this.#phase.name === 'dormant' && this.#parts.job?.hasJoined === true
  }

  /** The application has closed it. A failed start does not count, since `embed` tries again. */
  get isClosed(): boolean {
    return this.#stopping !== undefined && this.#phase.name !== 'failed'
  }

  /** Reports that the process has an HTTP server. */
  noteServer(): void {
    if (this.#hasServer) return
    this.#hasServer = true
    const { node, control } = this.#parts.respcast.core
    // The other gateways report an outage if a publisher dies. Its first request may come before the next heartbeat.
    node.isPublisher = true
    if (this.#phase.name === 'running') void control.sync()
    else this.start()
  }

  /** Starts Respcast, unless that has begun. */
  start(): void {
    if (this.#phase.name !== 'dormant' || this.#stopping) return
    this.#enter({ name: 'starting' })
    const sinceMs = systemClock.monotonicMs()
    const { respcast, job } = this.#parts
    this.#attempt = Promise.resolve(job?.settled()).then(() => this.#try(sinceMs + FOLDER_WAIT_MS))
    // It stays until Respcast records history, or a loop that reads through it would get a gap.
    void Promise.allSettled([this.started.then(() => respcast.core.startup.pending)]).then(() =>
      job?.stop(),
    )
  }

  /** Waits for the attempt in flight, if there is one. @throws The error of {@link started}. */
  async attempted(): Promise<void> {
    await this.#attempt
    if (this.#phase.name === 'failed') throw this.#phase.error
  }

  /** Runs a call of the application as soon as it can have an effect. Calls keep their order. */
  call<Result>(
    run: (methods: RespcastMethods) => Result | Promise<Result>,
    options: CallOptions = {},
  ): Promise<Result> {
    const phase = this.#phase
    const { job } = this.#parts
    if ('error' in phase) return Promise.reject(unavailableError(phase.error))
    if (this.isClosed && !this.isDirect) return Promise.reject(stoppedError())
    if (this.isDirect || this.isJob) return this.#run(run)
    if (phase.name === 'dormant') job?.join(() => this.#releaseToJob())
    return this.#wait(() => this.#run(run), options)
  }

  /** Resolves with true when a page's request can be served, or with false if Respcast is unavailable. */
  whenServing(): Promise<boolean> {
    this.noteServer()
    return this.call(() => true).catch(() => false)
  }

  /** Stops Respcast in any phase. It may be called again. */
  stop(): Promise<void> {
    return (this.#stopping ??= this.#stop())
  }

  async #stop(): Promise<void> {
    const { respcast, job } = this.#parts
    await this.#attempt
    this.#retry?.cancel()
    // A job may close without awaiting its calls. With an upstream, they can still succeed.
    if (this.#phase.name === 'dormant') for (const call of this.#waiting) this.#giveUp(call)
    if (this.#phase.name !== 'failed')
      this.#enter({ name: this.#phase.name === 'running' ? 'stopped' : 'cancelled' })
    await job?.stop()
    await respcast.stop()
  }

  async #try(patientUntilMs: number, failures = 0): Promise<void> {
    const { respcast, start, log } = this.#parts
    try {
      await start()
    } catch (error) {
      // A process with only a Redis port has nothing else to serve meanwhile.
      if (!isInUse(error) || !this.#hasServer || respcast.core.admission.closing) {
        this.#enter({ name: 'failed', error })
        await respcast.stop()
        return this.#outcome.reject(error)
      }
      const isPatient = systemClock.monotonicMs() < patientUntilMs
      if (!isPatient && failures === 0) {
        log.warn({ cause: error.message }, 'Respcast cannot start yet, and keeps trying')
        this.#enter({ name: 'blocked', error })
      }
      this.#retry = systemClock.after(isPatient ? FOLDER_POLL_MS : retryDelayMs(failures), () => {
        if (!this.#stopping) this.#attempt = this.#try(patientUntilMs, isPatient ? 0 : failures + 1)
      })
      return
    }
    const { config, history, outageNotices } = respcast.core
    if (config.text('upstream') === '') this.firstPosition = formatPosition(history.head)
    // The calls that have failed meanwhile may have announced changes.
    if (this.#phase.name === 'blocked') outageNotices.noteLoss()
    this.#enter({ name: 'running' })
    this.#outcome.resolve()
  }

  #enter(phase: Phase): void {
    this.#phase = phase
    for (const call of this.#waiting) {
      if ('error' in phase) call.fail(unavailableError(phase.error))
      else if (phase.name === 'cancelled') call.fail(stoppedError())
      else if (this.isDirect) call.run()
    }
  }

  async #run<Result>(run: (methods: RespcastMethods) => Result | Promise<Result>): Promise<Result> {
    const { job, methods } = this.#parts
    return job && !this.isDirect ? job.call(run) : run(methods)
  }

  #releaseToJob(): void {
    if (this.#phase.name === 'dormant') for (const call of this.#waiting) call.run()
  }

  /** Ends the wait for a server. A job's gateway that has not joined answers with the reason. */
  #giveUp(call: WaitingCall): void {
    if (this.#parts.job) call.run()
    else call.fail(noServerError())
  }

  #wait<Result>(run: () => Promise<Result>, { signal, timeoutMs }: CallOptions): Promise<Result> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      const end = (): void => {
        this.#waiting.delete(call)
        signal?.removeEventListener('abort', onAbort)
        for (const timer of timers) timer.cancel()
      }
      const call: WaitingCall = {
        run: () => (end(), resolve(run())),
        fail: (error) => (end(), reject(error)),
      }
      const onAbort = (): void => call.fail(signal?.reason)
      const onTimeout = (): void => {
        if (this.#phase.name === 'dormant') this.#giveUp(call)
        else if (timeoutMs !== undefined) call.fail(timeoutError(timeoutMs))
      }
      // Otherwise a script would exit with success.
      const timers = [keepProcessAlive(), systemClock.after(timeoutMs ?? SERVER_WAIT_MS, onTimeout)]
      signal?.addEventListener('abort', onAbort)
      this.#waiting.add(call)
    })
  }
}

function timeoutError(timeoutMs: number): BackendError {
  const message = `Respcast did not start within ${timeoutMs} ms`
  return new BackendError({ code: 'TIMEOUT', message, retry: true })
}

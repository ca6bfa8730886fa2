import type { Clock, Timer } from '../../../foundation/base/clock.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { AclRequest } from '../../../foundation/base/worker-link.ts'
import type { Announced } from '../announce.ts'
import { Backoff } from './backoff.ts'
import { Calls, type ToPrimary, type ToWorker } from './messages.ts'

const FIRST_IS_DOWN = 'worker 0, which writes the ACL file, is not running; try again'

/** How long a worker may take to exit after its drain, in ms. It waits up to 3 s for clients and 5 s for the upstream. */
const EXIT_MS = 10_000

/** A worker process, as the supervisor controls it. */
export interface WorkerProcess {
  readonly pid: number | undefined
  send(message: ToWorker): void
  /** Continues it if it is suspended. */
  resume(): void
  kill(): void
}

export interface WorkerEvents {
  readonly onMessage: (message: ToPrimary) => void
  /** Called once, after the last message. @param cause Undefined for exit code 0. */
  readonly onExit: (cause: string | undefined) => void
}

interface SupervisorParts {
  readonly count: number
  readonly clock: Clock
  readonly log: Logger
  /** False with socket activation: Node.js closes a listener when its last worker exits, and an inherited one cannot be reopened. */
  readonly canReopenListeners: boolean
  readonly fork: (index: number, opensListeners: boolean, events: WorkerEvents) => WorkerProcess
  /** All workers listen, for the first time. */
  readonly onReady: (addresses: Announced) => void
  /** No worker is left, and none will be started. */
  readonly onEnd: (failure: string | undefined) => void
}

interface Running {
  readonly process: WorkerProcess
  readonly calls: Calls
  readonly backoff: Backoff
  /** Monotonic; undefined while the worker starts. */
  readyMs?: number
  /** Why it could not start or stop. */
  failure?: string
  /** A reload came while it started, so it may have read the older file. */
  missedReload?: boolean
  /** Kills it if it does not stop. */
  deadline?: Timer
}

/** Starts, restarts and stops the workers. */
export class Supervisor {
  readonly #parts: SupervisorParts
  readonly #workers = new Map<number, Running>()
  #state: 'starting' | 'serving' | 'stopping' = 'starting'
  #addresses: Announced | undefined
  #failure: string | undefined
  #hasSignal = false
  /** The workers were told to skip the drain. */
  #isHurried = false

  constructor(parts: SupervisorParts) {
    this.#parts = parts
  }

  /** Starts the first worker alone: it takes the lock on `dir`, and reports a bad configuration once. The others follow when it is ready. */
  start(): void {
    this.#fork(0, new Backoff())
  }

  /** Passes SIGTERM or SIGINT on to all workers. */
  signal(signal: NodeJS.Signals): void {
    const isRepeated = this.#hasSignal
    this.#hasSignal = true
    this.#stop({ type: 'signal', signal, isRepeated })
  }

  reload(): void {
    for (const worker of this.#workers.values()) {
      if (worker.readyMs === undefined) worker.missedReload = true
      else worker.process.send({ type: 'reload' })
    }
  }

  #fork(index: number, backoff: Backoff): void {
    const opensListeners = index === 0 && this.#state === 'starting'
    const process = this.#parts.fork(index, opensListeners, {
      onMessage: (message) => this.#receive(index, worker, message),
      onExit: (cause) => this.#exited(index, worker, cause),
    })
    const worker: Running = { process, backoff, calls: new Calls((call) => process.send(call)) }
    this.#workers.set(index, worker)
  }

  #receive(index: number, worker: Running, message: ToPrimary): void {
    switch (message.type) {
      case 'ready':
        this.#ready(index, worker, message.addresses)
        return
      case 'failed':
        worker.failure = message.reason
        return
      case 'draining':
        // Only the worker knows its drain settings, which CONFIG SET may have changed.
        if (!this.#isHurried) this.#killAfter(index, worker, message.restMs + EXIT_MS)
        return
      case 'reload':
        this.reload()
        return
      case 'shutdown':
      case 'drain':
        this.#stop(message)
        return
      case 'request':
      case 'reply':
        worker.calls.receive(message, (request) => this.#relay(index, request))
    }
  }

  #ready(index: number, worker: Running, addresses: Announced): void {
    const { clock, count, log, onReady } = this.#parts
    if (this.#state === 'stopping') return
    worker.readyMs = clock.monotonicMs()
    log.info({ worker: index, pid: worker.process.pid, admin: addresses.admin }, 'worker started')
    if (worker.missedReload) worker.process.send({ type: 'reload' })
    if (this.#state !== 'starting') return
    this.#addresses ??= addresses
    if (index === 0) for (let other = 1; other < count; other++) this.#fork(other, new Backoff())
    if (this.#readyCount < count) return
    this.#state = 'serving'
    onReady(this.#addresses)
  }

  get #readyCount(): number {
    return [...this.#workers.values()].filter(({ readyMs }) => readyMs !== undefined).length
  }

  #exited(index: number, worker: Running, cause: string | undefined): void {
    const { canReopenListeners, clock, log, onEnd } = this.#parts
    this.#workers.delete(index)
    worker.deadline?.cancel()
    worker.calls.abort(FIRST_IS_DOWN)
    const reason = worker.failure ?? `worker ${index} exited with ${cause ?? 'code 0'}`
    if (this.#state === 'stopping') {
      if (cause !== undefined && worker.readyMs !== undefined) this.#failure ??= reason
      if (this.#workers.size === 0) onEnd(this.#failure)
    } else if (this.#state === 'starting') {
      this.#fail(worker.failure ?? `${reason} during startup`)
    } else if (!canReopenListeners && this.#readyCount === 0) {
      this.#fail(`${reason}, and no worker is left to keep the inherited sockets open`)
    } else {
      const nowMs = clock.monotonicMs()
      const delayMs = worker.backoff.next(nowMs - (worker.readyMs ?? nowMs))
      const level = cause === undefined ? 'info' : 'error'
      log[level]({ worker: index, reason, delayMs }, 'restarting worker')
      clock.after(delayMs, () => {
        if (this.#state === 'serving') this.#fork(index, worker.backoff)
      })
    }
  }

  #fail(reason: string): void {
    this.#failure = reason
    this.#stop({ type: 'shutdown' })
  }

  #stop(message: ToWorker): void {
    const isHurry = message.type === 'signal' ? message.isRepeated : message.type === 'shutdown'
    const setsDeadline = this.#state !== 'stopping' || (isHurry && !this.#isHurried)
    this.#isHurried ||= isHurry
    this.#state = 'stopping'
    for (const [index, worker] of this.#workers) {
      const { process, readyMs } = worker
      // A starting worker has no clients to drain, and may be waiting for a lock or a key server.
      if (readyMs === undefined) process.kill()
      else {
        process.send(message)
        process.resume()
        if (setsDeadline) this.#killAfter(index, worker, EXIT_MS)
      }
    }
    if (this.#workers.size === 0) this.#parts.onEnd(this.#failure)
  }

  #killAfter(index: number, worker: Running, delayMs: number): void {
    worker.deadline?.cancel()
    worker.deadline = this.#parts.clock.after(delayMs, () => {
      worker.failure = `worker ${index} did not stop in time and was killed`
      worker.process.kill()
    })
  }

  /** Passes a request to the other workers. Only the answer of the first counts, because it owns the ACL file. */
  async #relay(from: number, request: AclRequest): Promise<string | undefined> {
    const answers = new Map<number, Promise<string | undefined>>()
    for (const [index, { calls, readyMs }] of this.#workers) {
      const isConcerned = index === 0 || request.kind === 'acl-loaded'
      if (index !== from && isConcerned && readyMs !== undefined) {
        answers.set(index, calls.ask(request))
      }
    }
    await Promise.all(answers.values())
    return from === 0 ? undefined : (answers.get(0) ?? FIRST_IS_DOWN)
  }
}

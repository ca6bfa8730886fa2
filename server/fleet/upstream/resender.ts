import { isError, type RespError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import { shown } from '../../foundation/base/log.ts'
import { PeriodicJob } from '../../foundation/base/periodic-job.ts'
import { Connection, type LinkHost, type LinkState } from './connection.ts'
import { isSameNode, nodeText, type Node } from './node.ts'
import { isMoved, isTransient } from './replies.ts'
import { onAnswer, type Reply } from './reply-queue.ts'
import { readRedirection } from './topology/redirection.ts'

/** One command or script, until it is answered. */
export interface Call {
  readonly reply: Reply
  readonly write: (via: Connection, reply: Reply) => void
  /** Monotonic milliseconds. */
  readonly startedMs: number
}

/** The longest time for which a call looks for its node. */
const GIVE_UP_MS = 5_000
const RETRY_MS = 50
/** The interval at which an idle second connection is closed. */
const IDLE_MS = 1_000

/** Sends calls again that a cluster did not run, as its specification of clients says. */
export class Resender {
  /** Why calls do not reach the node of their keys, until one has. */
  problem: string | undefined
  readonly #host: LinkHost
  readonly #main: Connection
  readonly #send: (call: Call, via: Connection) => void
  readonly #job: PeriodicJob
  readonly #retries = new Map<Call, RespError>()
  /** The connection to a node that imports the slot, while ASK sends calls there. */
  #importer: Connection | undefined
  /** Calls that wait for that connection. */
  readonly #redirected: Call[] = []
  /** The node's rejection of the last ASKING. */
  #denial: RespError | undefined

  constructor(host: LinkHost, main: Connection, send: (call: Call, via: Connection) => void) {
    this.#host = host
    this.#main = main
    this.#send = send
    this.#job = new PeriodicJob(
      host.clock,
      () => this.flush(),
      () => (this.#retries.size > 0 ? RETRY_MS : this.#importer && IDLE_MS),
    )
  }

  get states(): LinkState[] {
    return this.#importer ? [this.#importer.state] : []
  }

  stop(): void {
    this.#job.cancel()
    for (const { reply } of this.#retries.keys()) reply.lost(false)
    this.#retries.clear()
    this.#closeImporter()
  }

  /** Passes a reply on, or sends the call again. */
  answered(call: Call, value: RespValue, via: Connection, from: Node): void {
    // Without ASKING the node answers MOVED, which hides the cause.
    if (via !== this.#main && this.#denial && isError(value)) {
      this.#report(
        `${this.#host.login.user}: ${nodeText(from)} rejects ASKING during a slot migration (${shown(this.#denial.message)}): grant this user +asking`,
      )
      return call.reply.answered(this.#denial)
    }
    if (!isError(value) || !isMoved(value.message)) {
      this.problem = undefined
      return call.reply.answered(value)
    }
    if (this.#isLate(call)) return this.#giveUp(call, value)
    const target = readRedirection('ASK', value.message, from)
    if (target) return this.redirect(call, target.node)
    if (this.#retries.size === 0) this.#job.cancel()
    this.#retries.set(call, value)
    this.#job.schedule()
  }

  /** Sends a call to a node that imports its slot. */
  redirect(call: Call, node: Node): void {
    if (!isSameNode(this.#importer?.node, node)) this.#closeImporter()
    const importer = (this.#importer ??= this.#openImporter(node))
    this.#job.schedule()
    if (!importer.isUp) return void this.#redirected.push(call)
    const take = (value: RespValue): void => {
      this.#denial = isError(value) && !isTransient(value.message) ? value : undefined
    }
    importer.ask(onAnswer(take), ['ASKING'])
    this.#send(call, importer)
  }

  /** Sends the waiting calls if the connection is up, and ends what is overdue or idle. */
  flush(): void {
    for (const [call, rejection] of [...this.#retries]) {
      const isLate = this.#isLate(call)
      if (!isLate && !this.#main.isUp) continue
      this.#retries.delete(call)
      if (isLate) this.#giveUp(call, rejection)
      else this.#send(call, this.#main)
    }
    const [oldest] = this.#redirected
    const [pending] = this.#importer?.pending ?? []
    if (oldest ? this.#isLate(oldest) : !pending) this.#closeImporter()
  }

  #openImporter(node: Node): Connection {
    const importer = new Connection(this.#main.role, this.#host, {
      up: () => {
        for (const call of this.#redirected.splice(0)) this.redirect(call, node)
      },
      down: () => {},
    })
    importer.connectTo(node)
    return importer
  }

  #closeImporter(): void {
    const importer = this.#importer
    this.#importer = undefined
    for (const { reply } of this.#redirected.splice(0)) reply.lost(false)
    importer?.stop()
  }

  #isLate({ startedMs }: Call): boolean {
    return this.#host.clock.monotonicMs() - startedMs > GIVE_UP_MS
  }

  #giveUp({ reply }: Call, rejection: RespError): void {
    if (rejection.message.startsWith('TRYAGAIN')) {
      this.#report(
        'upstream: the keys of upstream-namespace are split between two nodes by a slot migration: finish the migration',
      )
    }
    reply.answered(rejection)
  }

  #report(problem: string): void {
    if (problem !== this.problem) this.#host.log.error({ role: this.#main.role }, problem)
    this.problem = problem
  }
}

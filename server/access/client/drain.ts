import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { Control } from '../../fleet/control/control.ts'
import type { Logger } from '../../foundation/base/log.ts'
import type { Progress, Scheduler } from '../../foundation/base/scheduler.ts'
import type { Client } from './client.ts'
import type { ClientTable } from './clients.ts'
import { CLOSES, closeWith } from './close.ts'

/** Time between two looks at who is due, in ms. */
const STEP_MS = 20

/** A client that has sent nothing for so long has, as far as can be known, nothing on its way: in ms. */
const QUIET_MS = 2

/** A client that is due is waited for so long to be quiet, in ms. */
const PATIENCE_MS = 2_000

/** Closes are spread already, so that clients may return within so many ms. */
const RETURN_MS = 1_000

const DIRECTIVES = ['drain-grace-seconds', 'drain-seconds'] as const

/** Environment of a {@link Drain}. */
interface DrainParts {
  readonly scheduler: Scheduler
  readonly clients: ClientTable
  readonly clock: Clock
  readonly config: Settings
  readonly control: Pick<Control, 'isAlone' | 'nodes' | 'refusal' | 'self'>
  readonly log: Logger
  /** 0 to 1. */
  readonly random: () => number
  /** Takes nobody any more, but administrators. */
  readonly refuse: () => void
  /** Ends the server: nobody is left, but administrators, or the time is over. */
  readonly end: () => void
}

/**
 * `serving`, then `grace`: newcomers are still let in, as a load balancer takes a moment to notice. Then `leaving`: newcomers are
 * refused, and clients closed one after another. `over` is the server's end.
 */
type DrainState = 'serving' | 'grace' | 'leaving' | 'over'

/** Clients that are closed evenly over the time that there is, subscribers last, and otherwise the oldest connection first. */
interface Departures {
  readonly clients: readonly Client[]
  /** So many of them have come due. */
  due: number
}

/** A client that is due. */
interface Leaver {
  readonly client: Client
  /** Monotonic milliseconds. */
  readonly sinceMs: number
}

/**
 * The way of a server out of service, while others take its clients over (SIGTERM, RESPCAST DRAIN): a grace in which it says that
 * it goes (`drain-grace-seconds`), then a span over which clients are closed evenly (`drain-seconds`), WebSockets and RESP each. One
 * is closed when it is quiet, so that everything it has sent is answered. Administrators' WebSockets and backends that read stay until
 * the end.
 */
export class Drain {
  readonly #parts: DrainParts
  #state: DrainState = 'serving'
  #timer: Timer | undefined
  #steps: Timer | undefined
  /** When clients began to be closed: monotonic milliseconds, as the next. */
  #startedMs = 0
  #deadlineMs = 0
  #spanMs = 0
  #endsAtMs: number | undefined
  #departures: Departures[] = []
  readonly #leavers = new Set<Leaver>()
  #pass: Progress | undefined

  constructor(parts: DrainParts) {
    this.#parts = parts
    parts.clients.onClosed(() => {
      if (this.#state === 'leaving') this.#endIfEmpty()
    })
  }

  /** It has begun, and is not taken back. */
  get isDraining(): boolean {
    return this.#endsAtMs !== undefined
  }

  /** When the server ends at the latest, in milliseconds since 1970; undefined unless it drains. */
  get endsAtMs(): number | undefined {
    return this.#endsAtMs
  }

  /** Time until then; 0 unless it drains. */
  get restMs(): number {
    return Math.max(0, Math.ceil(this.#deadlineMs - this.#parts.clock.monotonicMs()))
  }

  /** Somebody is connected, administrators' WebSockets not counted. */
  get anyClient(): boolean {
    for (const client of this.#parts.clients.all()) if (mustLeave(client)) return true
    return false
  }

  /**
   * Reports whether clients may have another gateway to move to. A gateway that cannot see the others assumes so.
   *
   * @param withWorkers The other workers of this server stop too.
   */
  hasSuccessor(withWorkers = false): boolean {
    const { clock, config, control } = this.#parts
    if (config.text('upstream') === '') return false
    if (control.isAlone || control.refusal !== undefined) return true
    const { self } = control
    return control.nodes.some(
      ({ id, name, isDraining, leaseEndsMs }) =>
        id !== self.id &&
        !isDraining &&
        leaseEndsMs > clock.monotonicMs() &&
        !(withWorkers && serverNameOf(name) === serverNameOf(self.name)),
    )
  }

  /** Reports whether a signal drains. Without a successor that only prolongs the outage, so it has to be configured. */
  isWanted(withWorkers = false): boolean {
    const { config } = this.#parts
    const isConfigured = DIRECTIVES.some((name) => config.source(name).kind !== 'default')
    return isConfigured || this.hasSuccessor(withWorkers)
  }

  /** Begins, unless it has begun. */
  begin(): void {
    if (this.#state !== 'serving') return
    const { clients, clock, config, log } = this.#parts
    const graceMs = config.seconds('drain-grace-seconds') * 1000
    this.#spanMs = config.seconds('drain-seconds') * 1000
    this.#deadlineMs = clock.monotonicMs() + graceMs + this.#spanMs
    this.#endsAtMs = clock.wallMs() + graceMs + this.#spanMs
    this.#state = 'grace'
    log.info(
      { clients: clients.size, graceSeconds: graceMs / 1000, seconds: this.#spanMs / 1000 },
      'draining',
    )
    if (graceMs === 0) this.#leave()
    else this.#timer = clock.after(graceMs, () => this.#leave())
  }

  /** The server ends now: closes nobody any more. */
  stop(): void {
    this.#state = 'over'
    this.#timer?.cancel()
    this.#steps?.cancel()
  }

  #leave(): void {
    const { clients, clock, log, refuse } = this.#parts
    refuse()
    this.#state = 'leaving'
    const leaving = [...clients.all()]
      .filter(leavesEarly)
      .sort((a, b) => Number(a.isReader) - Number(b.isReader))
    log.info({ clients: leaving.length }, 'draining: closing clients and rejecting new connections')
    if (this.#spanMs === 0 || leaving.length === 0) {
      this.#end()
      return
    }
    this.#departures = [true, false].map((isWeb) => ({
      clients: leaving.filter((client) => client.isWeb === isWeb),
      due: 0,
    }))
    this.#startedMs = clock.monotonicMs()
    this.#timer = clock.after(this.#spanMs, () => this.#end())
    this.#steps = clock.every(STEP_MS, () => this.#step())
    this.#step()
  }

  /** What has come from clients is read first, so that nobody is closed who has just sent something. */
  #step(): void {
    this.#parts.scheduler.enqueue('drain', () => {
      if (this.#state === 'leaving') this.#closeDue()
    })
  }

  #closeDue(): void {
    const nowMs = this.#parts.clock.monotonicMs()
    const part = (nowMs - this.#startedMs) / this.#spanMs
    for (const departures of this.#departures) {
      const { clients } = departures
      while (departures.due < clients.length && departures.due <= part * clients.length) {
        this.#leavers.add({ client: clients[departures.due++] as Client, sinceMs: nowMs })
      }
    }
    if (this.#pass?.isDone === false) return
    this.#pass = this.#parts.scheduler.forEach(this.#leavers, this.#closeIfQuiet)
  }

  readonly #closeIfQuiet = (leaver: Leaver, nowMs: number): void => {
    const { client, sinceMs } = leaver
    if (!client.closed && !isQuiet(client, nowMs) && nowMs - sinceMs < PATIENCE_MS) return
    this.#leavers.delete(leaver)
    if (client.closed || this.#state !== 'leaving') return
    if (!leavesEarly(client)) return this.#endIfEmpty()
    const retryMs = Math.floor(this.#parts.random() * RETURN_MS)
    client.close(closeWith(CLOSES.draining, { retryMs }))
  }

  #endIfEmpty(): void {
    for (const client of this.#parts.clients.all()) if (leavesEarly(client)) return
    this.#end()
  }

  #end(): void {
    this.stop()
    // Not in the midst of the close of the last client.
    this.#parts.scheduler.enqueue('drain', () => {
      this.#parts.log.info({ clients: this.#parts.clients.size }, 'drained')
      this.#parts.end()
    })
  }
}

function mustLeave({ origin }: Client): boolean {
  return origin.listener !== 'admin'
}

/** A backend that reads stays, so that it gets every message that is acknowledged during the drain. */
function leavesEarly(client: Client): boolean {
  const reads = client.isWeb ? client.lastRead !== undefined : client.isReader
  return mustLeave(client) && !reads
}

/** A node name without the index of its worker. */
function serverNameOf(nodeName: string): string {
  return nodeName.replace(/\/\d+$/, '')
}

/** Reports whether everything that a client has sent is executed and answered, and nothing more seems to be on its way. */
function isQuiet(client: Client, nowMs: number): boolean {
  const { inFlight, isWaiting, lastHeardMs, queryBytes, transaction } = client
  return (
    !isWaiting &&
    queryBytes === 0 &&
    transaction === undefined &&
    (inFlight === undefined || inFlight.count === 0) &&
    nowMs - lastHeardMs >= QUIET_MS
  )
}

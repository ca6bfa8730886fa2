import type { Timer, Clock } from '../../foundation/base/clock.ts'
import type { Config } from '../../foundation/config/store.ts'
import type { PeerLog } from '../../foundation/base/log.ts'
import type { Client } from './client.ts'
import type { Progress, Scheduler } from '../../foundation/base/scheduler.ts'
import type { ClientTable } from './clients.ts'
import { CLOSES } from './close.ts'
import { clientBacklog, clientForLog, clientMemory } from './describe.ts'

/** Clients below this size are one class; above it each class is twice the one before. */
const SMALLEST_CLASS_BYTES = 32_768

/** Bytes of the largest class and beyond: 2^(15 + 18), 8 GiB. */
const CLASSES = 19

interface Account {
  bytes: number
  backlog: number
  /** Index into the classes; undefined for a client that may not be evicted. */
  size: number | undefined
}

/**
 * Ledger of the memory of all clients, which finds the biggest (`maxmemory-clients`).
 *
 * A client is measured after each write to it, and all of them periodically. A measurement takes constant time. Clients
 * are grouped by powers of two, so that the biggest is found without sorting.
 */
export class MemoryLedger {
  readonly #accounts = new Map<Client, Account>()
  readonly #classes: Set<Client>[] = Array.from({ length: CLASSES }, () => new Set())
  #total = 0
  /** The part of {@link total} that idle clients do not have. */
  backlog = 0

  /** Bytes of all clients as last measured. */
  get total(): number {
    return this.#total
  }

  /** Measures a client. */
  note(client: Client): void {
    if (client.closed) return
    const bytes = clientMemory(client)
    const size = client.noEvict ? undefined : classOf(bytes)
    const backlog = clientBacklog(client)
    const account = this.#accounts.get(client)
    this.backlog += backlog - (account?.backlog ?? 0)
    if (!account) {
      this.#accounts.set(client, { bytes, backlog, size })
      this.#total += bytes
      if (size !== undefined) this.#classes[size]?.add(client)
      return
    }
    this.#total += bytes - account.bytes
    account.bytes = bytes
    account.backlog = backlog
    if (account.size === size) return
    if (account.size !== undefined) this.#classes[account.size]?.delete(client)
    if (size !== undefined) this.#classes[size]?.add(client)
    account.size = size
  }

  /** Forgets a client that is gone. */
  forget(client: Client): void {
    const account = this.#accounts.get(client)
    if (!account) return
    this.#total -= account.bytes
    this.backlog -= account.backlog
    if (account.size !== undefined) this.#classes[account.size]?.delete(client)
    this.#accounts.delete(client)
  }

  /** Forgets all clients. */
  clear(): void {
    this.#accounts.clear()
    for (const clients of this.#classes) clients.clear()
    this.#total = this.backlog = 0
  }

  /** A client of the largest size class; undefined where none may be evicted. */
  biggest(): Client | undefined {
    for (let size = CLASSES - 1; size >= 0; size--) {
      for (const client of this.#classes[size] ?? []) return client
    }
    return undefined
  }
}

function classOf(bytes: number): number {
  if (bytes <= SMALLEST_CLASS_BYTES) return 0
  return Math.min(CLASSES - 1, Math.ceil(Math.log2(bytes / SMALLEST_CLASS_BYTES)))
}

/** Time between two measurements of all clients, in ms: unfinished input grows without any write. */
const LOOK_MS = 1_000

interface EvictingServer {
  readonly clients: ClientTable
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly config: Config
  readonly counters: { evictedClients: number }
  readonly peerLog: PeerLog
}

/**
 * Closes the biggest clients while all of them together hold at least `maxmemory-clients`. Clients with NO-EVICT count,
 * but are not closed. Guests go first, unless another client has more memory or backlog than all of them together.
 *
 * Each client is measured after a write to it, and all of them once a second: no message costs a visit of each client.
 */
export class ClientEviction {
  readonly #server: EvictingServer
  readonly #guests = new MemoryLedger()
  readonly #others = new MemoryLedger()
  #limitBytes = 0
  #pass: Progress | undefined
  #timer: Timer | undefined

  constructor(server: EvictingServer) {
    this.#server = server
    server.clients.onClosed((client) => {
      for (const ledger of [this.#guests, this.#others]) ledger.forget(client)
    })
    server.config.onChange(['maxmemory-clients', 'maxmemory'], () => this.#limitChanged())
  }

  start(): void {
    this.#limitChanged()
    this.#timer = this.#server.clock.every(LOOK_MS, () => this.#look())
  }

  stop(): void {
    this.#timer?.cancel()
  }

  /** Measures a client that has just been written to. */
  note(client: Client): void {
    if (this.#limitBytes === 0) return
    this.#measure(client)
    this.#evict()
  }

  #measure(client: Client): void {
    const { isGuest } = client
    ;(isGuest ? this.#others : this.#guests).forget(client)
    ;(isGuest ? this.#guests : this.#others).note(client)
  }

  #limitChanged(): void {
    this.#limitBytes = this.#server.config.memoryOrPercent('maxmemory-clients')
    if (this.#limitBytes > 0) return this.#look()
    for (const ledger of [this.#guests, this.#others]) ledger.clear()
  }

  #look(): void {
    if (this.#limitBytes === 0) return
    if (this.#pass?.isDone === false) return
    this.#pass = this.#server.scheduler.forEach(
      this.#server.clients.all(),
      (client) => this.#measure(client),
      () => this.#evict(),
    )
  }

  #evict(): void {
    const { clock, config, counters, peerLog } = this.#server
    // The limit may have been lifted during a sweep.
    while (this.#limitBytes > 0 && this.#guests.total + this.#others.total >= this.#limitBytes) {
      const other = this.#others.biggest()
      const isGuestDue =
        !other ||
        (clientBacklog(other) <= Math.max(SMALLEST_CLASS_BYTES, this.#guests.backlog) &&
          clientMemory(other) <= Math.max(SMALLEST_CLASS_BYTES, this.#guests.total))
      const victim = (isGuestDue && this.#guests.biggest()) || other
      if (!victim) return
      counters.evictedClients++
      peerLog.write('evicted', () => clientForLog(victim, config, clock.monotonicMs()))
      victim.close(CLOSES.evicted)
    }
  }
}

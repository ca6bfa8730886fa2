// The relay's SQL. Rows are deleted once they are done: a cursor would skip a lower id that commits later.

import { MAX_CALL_BYTES } from '../../../shared/operations/outbox.ts'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Connection, Fields } from './connection.ts'
import { codeOf, databaseHold, Hold } from './problem.ts'
import { OUTBOX_FORMAT, SCHEMA_SQL } from './schema.ts'

const BATCH_ROWS = 1_000
const BATCH_BYTES = 4_000_000

/** The database ends the transaction of a relay that is silent, or reads nothing, for so long. Another can then take over. */
const STALL_MS = 5_000
/** A relay is sure of its lock for so long after it has sent a query that was answered. */
const LEASE_MS = 3_000
const PING_MS = 1_000

/** The SQLSTATE codes of an unknown schema and an unknown table. */
const MISSING = ['3F000', '42P01']

/** Only `format` is certain to exist in a later format, so it is read by itself. */
const FORMAT = 'select format from respcast.state'

const PEEK = `select state.*, oldest.*, extract(epoch from clock_timestamp() - statement_timestamp()) as seconds
from respcast.state left join (
  select id, extract(epoch from clock_timestamp() - created_at) as age
  from respcast.outbox order by id limit 1) as oldest on true`

const LOCK = 'select * from respcast.state for update skip locked'

/** Each statement has its own snapshot, so the rows are read after the last holder's commit. */
const TAKE = `begin isolation level read committed;
set local idle_in_transaction_session_timeout = ${STALL_MS};
set local tcp_user_timeout = ${STALL_MS};
-- A role that may not delete would publish the same rows forever.
delete from respcast.outbox where false;
${LOCK};
select id, (extract(epoch from created_at) * 1000000)::bigint as time,
  case when octet_length(call) <= ${MAX_CALL_BYTES} then call end as call
from (
  select *, sum(least(octet_length(call), ${MAX_CALL_BYTES})) over (order by id) as bytes
  from respcast.outbox where exists (${LOCK}) order by id limit ${BATCH_ROWS}) as first
where bytes <= ${BATCH_BYTES} order by id`

const SET_ASIDE = `insert into respcast.dead_letters
select id, created_at, call, error
from respcast.outbox join unnest($1::bigint[], $2::text[]) as invalid (id, error) using (id)`

/** A stored call. */
export interface Row {
  readonly id: string
  /** In microseconds. A restored database can use an id again, but not with the same time. */
  readonly time: string
  /** Null if it is too large. */
  readonly call: string | null
}

/** The row of `respcast.state`. */
export interface State {
  /** The token keys of the servers that may relay. Empty if any may. */
  readonly keys: readonly string[]
  /** The server or fleet that took the last batch. */
  readonly relay: string
  /** The number of batches so far. */
  readonly batches: string
}

/** What became of the rows of a batch. The others stay. */
export interface Outcome {
  readonly done: Row[]
  /** The error of each done row that is set aside, by id. */
  readonly invalid: Map<string, string>
  /** Rows that need a new publish id. */
  readonly renewed: Row[]
}

/** The result of {@link peek}. */
interface Peeked {
  readonly state: State
  readonly oldestId: string | undefined
  /** 0 if the outbox is empty. */
  readonly oldestSeconds: number
  /** The time that the database spent on it. */
  readonly pollMs: number
}

/** Reads the state and the oldest row without a lock. Creates a missing schema. @throws {Hold} */
export async function peek(connection: Connection): Promise<Peeked> {
  const [[fields] = []] = await connection.query(PEEK).catch(async (error: Hold) => {
    await repair(connection, error)
    return connection.query(PEEK)
  })
  checkFormat(fields)
  return {
    state: stateOf(fields),
    oldestId: fields['id'] ?? undefined,
    oldestSeconds: Number(fields['age']),
    pollMs: Number(fields['seconds']) * 1000,
  }
}

async function repair(connection: Connection, error: Hold): Promise<void> {
  // Class 42 is SQL that does not fit the tables, or the role's rights.
  if (!/^(42|3F)/.test(codeOf(error.cause))) throw error
  try {
    const [[fields] = []] = await connection.query(FORMAT)
    checkFormat(fields)
  } catch (second) {
    if (!MISSING.includes(codeOf((second as Hold).cause))) throw second
    await connection.query(SCHEMA_SQL).catch(({ cause }: Hold) => {
      throw databaseHold(cause, 'the schema respcast is missing, and cannot be created')
    })
  }
}

function checkFormat(fields: Fields | undefined): asserts fields {
  if (fields === undefined) {
    const remedy = `Run: insert into respcast.state (format) values (${OUTBOX_FORMAT})`
    throw new Hold('the table respcast.state is empty', remedy)
  }
  if (Number(fields['format']) === OUTBOX_FORMAT) return
  throw new Hold(
    `the schema respcast has format ${fields['format']}, and this server reads ${OUTBOX_FORMAT}`,
    'Upgrade Respcast on this server.',
  )
}

function stateOf(fields: Fields | undefined): State {
  checkFormat(fields)
  const { keys, relay, batches } = fields as Record<keyof State, string>
  return { keys: JSON.parse(keys) as string[], relay, batches }
}

/** The oldest rows, in a transaction that holds the lock until {@link commit} or until its connection closes. */
export class Batch {
  readonly state: State
  readonly rows: readonly Row[]
  readonly #connection: Connection
  readonly #clock: Clock
  readonly #pings: Timer
  #leaseEndsMs: number

  private constructor(connection: Connection, clock: Clock, sentMs: number, results: Fields[][]) {
    this.state = stateOf(results.at(-2)?.[0])
    this.rows = results.at(-1) as unknown as Row[]
    this.#connection = connection
    this.#clock = clock
    this.#leaseEndsMs = sentMs + LEASE_MS
    // The next query reports a failure.
    this.#pings = clock.every(PING_MS, () => void this.ping().catch(() => {}))
  }

  /** @returns Undefined while another server has the lock. @throws {Hold} */
  static async take(connection: Connection, clock: Clock): Promise<Batch | undefined> {
    const sentMs = clock.monotonicMs()
    const results = await connection.query(TAKE)
    if (results.at(-2)?.length) return new Batch(connection, clock, sentMs, results)
    await connection.query('rollback')
    return undefined
  }

  /** More rows probably wait. */
  get isFull(): boolean {
    const characters = this.rows.reduce((sum, { call }) => sum + (call?.length ?? 0), 0)
    return this.rows.length === BATCH_ROWS || characters >= MAX_CALL_BYTES
  }

  /** False if another server may have taken over, so that nothing must be sent before a {@link ping}. */
  get hasLease(): boolean {
    return this.#clock.monotonicMs() < this.#leaseEndsMs
  }

  /** @throws {Hold} If the lock is lost. */
  async ping(): Promise<void> {
    const sentMs = this.#clock.monotonicMs()
    await this.#connection.query('select')
    this.#leaseEndsMs = sentMs + LEASE_MS
  }

  /** @throws {Hold} */
  async commit(
    { done, invalid, renewed }: Outcome,
    { keys, relay }: Omit<State, 'batches'>,
  ): Promise<void> {
    const connection = this.#connection
    const among = (rows: readonly Row[]): string =>
      `id = any('{${rows.map(({ id }) => id).join()}}')`
    if (invalid.size > 0)
      await connection.query(SET_ASIDE, [[...invalid.keys()], [...invalid.values()]])
    const statements = [
      `update respcast.state set keys = ${connection.literal(JSON.stringify(keys))}`,
      done.length > 0 &&
        `, relay = ${connection.literal(relay)}, batches = batches + 1;
        delete from respcast.outbox where ${among(done)}`,
      renewed.length > 0 &&
        `; update respcast.outbox set created_at = created_at + '1 microsecond' where ${among(renewed)}`,
      '; commit',
    ]
    await connection.query(statements.filter(Boolean).join(''))
  }

  /** Call it in any case. */
  stopPings(): void {
    this.#pings.cancel()
  }
}

import type { Edit } from '../../support/mutated.ts'

/** A planted bug, the promise that it breaks, and the faults under which that shows on two gateways. */
interface OutboxMutant extends Edit {
  readonly breaks: number
  readonly faults: readonly string[]
}

export const OUTBOX_MUTANTS: readonly OutboxMutant[] = [
  {
    name: 'a batch deletes all ids up to its last, as a cursor would',
    file: 'server/net/outbox/tables.ts',
    search: 'delete from respcast.outbox where ${among(done)}',
    replace: 'delete from respcast.outbox where id <= ${done.at(-1)?.id}',
    breaks: 1,
    faults: ['open-transaction', 'open-transaction'],
  },
  {
    name: 'a stalled relay keeps its lock',
    file: 'server/net/outbox/tables.ts',
    search: 'const STALL_MS = 5_000',
    replace: 'const STALL_MS = 0',
    breaks: 1,
    faults: ['stop'],
  },
  {
    name: 'the rows of a batch are not sorted by id',
    file: 'server/net/outbox/tables.ts',
    search: '${BATCH_BYTES} order by id',
    replace: '${BATCH_BYTES} order by id desc',
    breaks: 2,
    faults: [],
  },
  {
    name: 'publishes do not wait for a revocation',
    file: 'server/net/outbox/perform.ts',
    search: '? await this.#revokeAll(batch, run, result)',
    replace: '? (this.#revokeAll(batch, run, result).catch(() => {}), run.length)',
    breaks: 3,
    faults: [],
  },
  {
    name: 'the cutoff is the time of the call, before the commit',
    file: 'server/net/outbox/perform.ts',
    search: '{ ...input, beforeMs }',
    replace: '{ ...input, beforeMs: Math.ceil(row.time / 1000) }',
    breaks: 3,
    // The recheck still closes the session. Its token gets in again, which is tried after a fault.
    faults: ['open-transaction'],
  },
  {
    name: 'a repeat has another id',
    file: 'server/net/outbox/perform.ts',
    search: '${row.id} ${row.time} ${at}',
    replace: '${Math.random()}',
    breaks: 4,
    faults: ['kill', 'restart-postgres'],
  },
  {
    name: 'an unknown operation is set aside',
    file: 'server/net/outbox/perform.ts',
    search: 'if (call instanceof Hold) return { calls, hold: call }\n      calls.push(call)',
    replace: 'calls.push(call instanceof Hold ? { row, error: call.message } : call)',
    breaks: 5,
    faults: ['unknown-operation'],
  },
  {
    name: 'any server may relay',
    file: 'server/net/outbox/ownership.ts',
    search: 'if (keys.length === 0 ||',
    replace: 'if (true ||',
    breaks: 6,
    faults: [],
  },
]

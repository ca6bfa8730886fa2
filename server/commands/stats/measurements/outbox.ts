import type { OutboxStatus } from '../outbox-status.ts'
import type { Measured, Measurement, Reading } from './measurement.ts'

/** The relay of the directive `outbox`. */
export const OUTBOX = [
  {
    metric: 'respcast_outbox_oldest_seconds',
    type: 'gauge',
    help: 'Age of the oldest call in the outbox, or 0 if it is empty.',
    details: 'It is absent while the server cannot read the outbox.',
    read: ofOutbox(({ oldestSeconds }) => oldestSeconds),
  },
  {
    metric: 'respcast_outbox_held',
    type: 'gauge',
    help: '1 while an error keeps this server from relaying the outbox.',
    read: ofOutbox(({ problem }) => Number(problem !== undefined)),
  },
  {
    metric: 'respcast_outbox_relayed_total',
    type: 'counter',
    help: 'Calls of the outbox that this server has performed.',
    read: ofOutbox(({ relayed }) => relayed),
  },
  {
    metric: 'respcast_outbox_errors_total',
    type: 'counter',
    labels: ['kind'],
    help: 'Errors that do not hold the outbox, by kind.',
    details:
      'Kinds: `set_aside` is an invalid call, `not_durable` a revocation that was not stored, and `split` a batch that a server without the same upstream took.',
    read: ofOutbox(({ setAside, notDurable, splits }) =>
      Object.entries({ set_aside: setAside, not_durable: notDurable, split: splits }).map(
        ([kind, value]) => ({ labels: { kind }, value }),
      ),
    ),
  },
] as const satisfies readonly Measurement[]

function ofOutbox(read: (status: OutboxStatus) => Reading): (server: Measured) => Reading {
  return ({ config, counters }) =>
    config.text('outbox') === '' ? undefined : read(counters.outbox)
}

import type { Hook } from '../../../hook/hook.ts'
import { namedHooks } from '../hooks.ts'
import type { Measured, Measurement, Sample } from './measurement.ts'
import { sumAndCount } from './values.ts'

/** Publish hooks, and the ids of XPUBLISH and `Idempotency-Key`. */
export const PUBLISHING = [
  {
    metric: 'respcast_hook_messages_total',
    type: 'counter',
    labels: ['hook', 'outcome'],
    help: 'Messages that needed the consent of a publish hook, by outcome.',
    details:
      'Outcomes: `passed`, `replaced`, `dropped`, `rejected`, `failed`, `timeout`, `overloaded`.',
    read: ofHooks(({ outcomes }, labels) =>
      [...outcomes].map(([outcome, value]) => ({ labels: { ...labels, outcome }, value })),
    ),
  },
  {
    metric: 'respcast_hook_call_seconds',
    type: 'summary',
    labels: ['hook'],
    help: 'Duration of publish hook calls, excluding the wait before them.',
    read: ofHooks(({ durations }, labels) =>
      sumAndCount(durations.seconds, durations.count, labels),
    ),
  },
  {
    metric: 'respcast_hook_calls_in_flight',
    type: 'gauge',
    labels: ['hook'],
    help: 'Publish hook calls in flight.',
    read: ofHooks(({ calls }, labels) => ({ labels, value: calls.running })),
  },
  {
    metric: 'respcast_hook_waiting_messages',
    type: 'gauge',
    labels: ['hook'],
    help: 'Messages that wait for a publish hook call to begin.',
    read: ofHooks(({ calls }, labels) => ({ labels, value: calls.waiting })),
  },
  {
    metric: 'respcast_publish_repeats_total',
    type: 'counter',
    help: 'Messages with a known XPUBLISH id or Idempotency-Key, which were not published again.',
    info: { section: 'Stats', name: 'publish_repeats' },
    read: ({ counters }) => counters.publishRepeats,
  },
  {
    metric: 'respcast_publish_ids_evicted_total',
    type: 'counter',
    help: 'Ids that this gateway evicted before their http-idempotency-window ended.',
    info: { section: 'Stats', name: 'publish_ids_evicted' },
    read: ({ counters }) => counters.publishIdsEvicted,
  },
] as const satisfies readonly Measurement[]

/** Reads the samples of every hook. Their `labels` must include the ones that it is given. */
function ofHooks(
  read: (hook: Hook, labels: Sample['labels']) => Sample | Sample[],
): (server: Measured) => Sample[] {
  return ({ hooks }) => [...namedHooks(hooks)].flatMap(([name, hook]) => read(hook, { hook: name }))
}

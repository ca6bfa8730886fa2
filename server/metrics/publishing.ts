import type { Hook } from '../hook/hook.ts'
import { namedHooks } from '../stats/hooks.ts'
import {
  by,
  counted,
  counter,
  gauge,
  sumAndCount,
  summary,
  type Figure,
  type Sample,
} from './figure.ts'

/** Reads the samples of every hook. Their `labels` must include the ones that it is given. */
function ofHooks(
  read: (hook: Hook, labels: Sample['labels']) => Sample | Sample[],
): Figure['read'] {
  return ({ hooks }) => [...namedHooks(hooks)].flatMap(([name, hook]) => read(hook, { hook: name }))
}

/** Metrics of the publish hooks, and of the ids of XPUBLISH and `Idempotency-Key`. */
export const PUBLISHING_FIGURES: readonly Figure[] = [
  by(
    ['hook', 'outcome'],
    counter(
      'respcast_hook_messages_total',
      'Messages that needed the consent of a publish hook, by outcome.',
      ofHooks(({ outcomes }, labels) =>
        [...outcomes].map(([outcome, value]) => ({ labels: { ...labels, outcome }, value })),
      ),
    ),
  ),
  by(
    ['hook'],
    summary(
      'respcast_hook_call_seconds',
      'Duration of publish hook calls, excluding the wait before them.',
      ofHooks(({ durations }, labels) => sumAndCount(durations.seconds, durations.count, labels)),
    ),
  ),
  by(
    ['hook'],
    gauge(
      'respcast_hook_calls_in_flight',
      'Publish hook calls in flight.',
      ofHooks(({ calls }, labels) => ({ labels, value: calls.running })),
    ),
  ),
  by(
    ['hook'],
    gauge(
      'respcast_hook_waiting_messages',
      'Messages that wait for a publish hook call to begin.',
      ofHooks(({ calls }, labels) => ({ labels, value: calls.waiting })),
    ),
  ),
  counted(
    'respcast_publish_repeats_total',
    'Messages with a known XPUBLISH id or Idempotency-Key, which were not published again.',
    'publishRepeats',
  ),
  counted(
    'respcast_publish_ids_evicted_total',
    'Ids that this gateway evicted before their http-idempotency-window ended.',
    'publishIdsEvicted',
  ),
]

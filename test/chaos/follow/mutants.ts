import type { Mutant } from '../mutants.ts'
import type { Guarantee } from './checker.ts'

/** A change to the server's source that breaks a guarantee under some faults or operations. */
export interface HistoryMutant extends Pick<
  Mutant,
  'name' | 'file' | 'search' | 'replace' | 'faults'
> {
  readonly breaks: Guarantee
  /** `standalone` by default. */
  readonly topology?: Mutant['topology']
}

/** The checker has to report each under the guarantee that it breaks. */
export const HISTORY_MUTANTS: readonly HistoryMutant[] = [
  {
    name: 'a resume repeats the message at its position',
    breaks: 'exactly once, in order',
    file: 'server/history/replay.ts',
    search: 'number > cursor.after)',
    replace: 'number >= cursor.after)',
    faults: ['stop-spare', 'cut-spare'],
  },
  {
    name: 'a cache renumbers the messages that it loads',
    breaks: 'stable positions',
    file: 'server/history/upstream/cache.ts',
    search: 'messages.push(entry)',
    replace: 'messages.push({ ...entry, number: entry.number - 1 })',
    faults: ['cut-spare', 'cut-writer', 'cut-spare'],
  },
  {
    name: 'a new epoch is not announced',
    breaks: 'no silent loss',
    file: 'server/history/replay.ts',
    search: 'cursor.epoch !== head.epoch || tail.floor',
    replace: 'tail.floor',
    faults: ['cut-recorders'],
  },
  {
    name: 'a recorder drops some messages before it numbers them',
    breaks: 'no silent loss',
    file: 'server/history/upstream/recorder.ts',
    search: "let body = ''",
    replace: "let body = ''; if (byteStringOf(payload).endsWith('7')) return",
    faults: ['script-flush'],
  },
  {
    name: 'a follower that falls behind forgets its epoch',
    breaks: 'no needless gap',
    file: 'server/history/follower.ts',
    search: 'cursor.epoch = this.#parts.store.head.epoch',
    replace: 'cursor.epoch = 0',
    faults: ['cut-spare', 'cut-writer'],
  },
  {
    name: 'entries are also published on a global channel',
    breaks: 'plain subscribers are unaffected',
    file: 'server/history/upstream/scripts.ts',
    search: "call('SPUBLISH', companions .. channel, entry)",
    replace:
      "for _, verb in ipairs({'SPUBLISH', 'PUBLISH'}) do redis.call(verb, companions .. channel, entry) end",
    faults: [],
  },
  {
    name: 'a revocation replies before it takes effect',
    breaks: 'revocation stops replay',
    file: 'server/access/token/revoke/enforcement.ts',
    search: 'act(client, grant)',
    replace: 'setTimeout(() => act(client, grant), 5000)',
    faults: ['revoke-replay'],
  },
  {
    name: "clients may publish a sender's note",
    breaks: 'unforgeable sender',
    file: 'server/fleet/broker/redis/topology/shared-upstream.ts',
    search: 'head.startsWith(RESERVED_PREFIX) ? RESERVED : undefined',
    replace: 'undefined',
    faults: ['script-flush'],
  },
  {
    name: 'password users get a sender',
    breaks: 'unforgeable sender',
    file: 'server/commands/command/pubsub/publish.ts',
    search: 'identity.token && identity.user.name',
    replace: 'identity.user.name',
    faults: [],
  },
  {
    name: 'an outage counts as agreement',
    breaks: 'rules change by agreement',
    file: 'server/history/upstream/agreement.ts',
    search: 'VOTE_MS = 300_000',
    replace: 'VOTE_MS = 0',
    faults: ['canary'],
  },
  {
    name: 'changed rules never take effect',
    breaks: 'rules change by agreement',
    file: 'server/history/upstream/agreement.ts',
    search: 'elseif rules ~= own and #dissent == 0 and not isDraining(ARGV[3]) then',
    replace: 'elseif false then',
    faults: ['rule-change'],
  },
  {
    name: 'a replaced master is not observed',
    breaks: 'no silent loss',
    file: 'server/fleet/broker/redis/topology/single.ts',
    search: 'this.lostEverywhere(fromMs)',
    replace: '{}',
    topology: 'sentinel',
    faults: ['manual-failover'],
  },
  {
    name: 'a full upstream counts as recording',
    breaks: 'paused recording is reported',
    file: 'server/history/upstream/upstream-store.ts',
    search: 'Math.max(idleMs, stalledMs)',
    replace: 'idleMs',
    faults: ['full-upstream'],
  },
  {
    name: 'a tombstone is ignored',
    breaks: 'a clean stop blocks no revocation',
    file: 'server/fleet/control/shared-control.ts',
    search: '#noteStopped(id: string): void {',
    replace: '#noteStopped(id: string): void { return',
    faults: ['rolling-restart'],
  },
]

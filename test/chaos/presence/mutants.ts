import type { HistoryMutant } from '../follow/mutants.ts'
import type { PresenceGuarantee } from './checker.ts'

interface PresenceMutant extends Omit<HistoryMutant, 'breaks'> {
  readonly breaks: PresenceGuarantee
}

const CALM = ['script-flush', 'script-flush', 'script-flush', 'script-flush']

/** The checker has to report each under the guarantee that it breaks. */
export const PRESENCE_MUTANTS: readonly PresenceMutant[] = [
  {
    name: 'presence does not announce a new state',
    breaks: 'watchers agree with the room',
    file: 'server/presence/upstream/scripts.ts',
    search: 'if profile ~= stored then',
    replace: 'if profile and not stored then',
    faults: ['cut-spare'],
  },
  {
    name: 'presence has no grace period',
    breaks: 'no needless leave',
    file: 'server/presence/members.ts',
    search: "cause === 'disconnected' &&",
    replace: 'false &&',
    faults: CALM,
  },
  {
    name: 'presence gives a grace period to a user who unsubscribes',
    breaks: 'no grace after leaving',
    file: 'server/presence/members.ts',
    search: "cause === 'disconnected' &&",
    replace: '',
    faults: CALM,
  },
  {
    name: 'presence keeps the members of a lapsed gateway',
    breaks: 'no ghosts',
    file: 'server/presence/upstream/scripts.ts',
    search: 'local lapsed = ',
    replace: 'local lapsed = nil and ',
    faults: ['isolate-spare'],
  },
  {
    name: 'presence repeats the joins of a gateway that reconnects',
    breaks: 'member events alternate',
    file: 'server/presence/upstream/scripts.ts',
    search: 'if profile ~= stored then',
    replace: "notify(stored and kind == 'restore', 'join', room, user) if profile ~= stored then",
    faults: ['cut-spare'],
  },
  {
    name: "presence trusts a deposed master's changes",
    breaks: 'watchers agree with the room',
    file: 'server/presence/upstream/upstream-store.ts',
    search: 'this.#doubtful.add(room)',
    replace: '',
    topology: 'cluster',
    faults: ['paused-master-returns', 'paused-master-returns'],
  },
]

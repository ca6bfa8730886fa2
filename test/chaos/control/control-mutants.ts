import type { Mutant } from '../mutants.ts'
import type { ControlChaosOptions } from './control-chaos.ts'

/** A guard of the control plane that is taken out on purpose. */
export interface ControlMutant extends Omit<Mutant, 'topology'> {
  readonly topology?: ControlChaosOptions['topology']
  readonly kinds?: ControlChaosOptions['kinds']
  /** Time between two orders at a gateway, in ms. */
  readonly restMs?: number
}

/** Entries that take a while to be in force, as they are applied. */
const PAUSED = `    this.#host.pause()
    void result.then((sessions) => {
      if (era === this.#era) this.#advance(logged, sessions)
      this.#host.resume()
`

/** Each of them has to be caught. */
export const CONTROL_MUTANTS: readonly ControlMutant[] = [
  {
    name: 'an entry follows the one before it',
    file: 'server/fleet/control/follower.ts',
    search: 'if (logged.previous !== this.position.id) {',
    replace: 'if (false) {',
    faults: ['unheard'],
    restMs: 50,
  },
  {
    name: 'a gateway fences itself before its lease ends',
    file: 'server/fleet/control/shared-control.ts',
    search: 'if (this.#parts.clock.monotonicMs() >= this.#lease.servesUntilMs)',
    replace: 'if (false)',
    faults: ['refuse-scripts'],
    isLong: true,
  },
  {
    name: 'a gateway that is fenced writes nothing of what waits',
    file: 'server/access/client/fence.ts',
    search: 'client.output.withhold()',
    replace: '',
    faults: ['stop-clogged'],
    kinds: ['grow'],
  },
  {
    name: 'nothing is read while sessions are cut',
    file: 'server/fleet/control/follower.ts',
    search: PAUSED,
    replace: PAUSED.replaceAll(/^.*(?:pause|resume)\(\)\n/gm, ''),
    faults: ['crowd'],
    kinds: ['grow'],
  },
  {
    name: 'what the upstream lacks is committed anew',
    file: 'server/fleet/control/follower.ts',
    search: 'if (lacking.length > 0) {',
    replace: 'lacking.length = 0; if (false) {',
    faults: ['flush'],
  },
  {
    name: 'what was applied is on disk',
    file: 'server/access/token/revoke/journal.ts',
    search: "const written = this.#write(Buffer.from(lines, 'latin1'), registers.length + 1)",
    replace: 'const written = Promise.resolve(true)',
    faults: ['kill-all'],
  },
  {
    name: 'an entry has the signature of a gateway',
    file: 'server/fleet/control/signature.ts',
    search: "? undefined : 'forged'",
    replace: '? undefined : undefined',
    faults: ['forge'],
  },
  {
    name: 'an edit follows the version before it',
    file: 'server/fleet/control/scripts.ts',
    search: 'isWritten = storedVersion == replaces',
    replace: 'isWritten = true',
    faults: [],
    // Only two overlapping additions to one role show it, and one draw in twenty is an addition.
    kinds: ['grow'],
    restMs: 1,
  },
  {
    name: 'a kill is for what was there when it was ordered',
    file: 'server/access/client/shared-kills.ts',
    search: 'Math.max(0, this.#upstreamMs() - atMs)',
    replace: '0',
    faults: ['replay-kills'],
    kinds: ['role'],
  },
  {
    name: 'a kill reaches the WebSockets of other gateways',
    file: 'server/access/client/shared-kills.ts',
    search: 'killClients(this.#clients, order, ',
    replace: "killClients(this.#clients, { ...order, transport: 'tcp' }, ",
    faults: [],
    kinds: ['kill'],
    restMs: 10,
  },
  {
    name: 'a commit reaches the other gateways',
    file: 'server/fleet/control/follower.ts',
    search: 'const applied = this.#putInForce(ledger.newer(registers), change)',
    // Users do: without roles nobody would have anything to lose.
    replace:
      "const applied = this.#putInForce(ledger.newer(registers).filter(({ key }) => !key.startsWith('r:')), change)",
    faults: [],
  },
]

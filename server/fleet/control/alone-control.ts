import type { Clock } from '../../foundation/base/clock.ts'
import type { Control } from './control.ts'
import type { NodeFacts } from './shared-control.ts'

/** The control plane of a gateway that shares nothing: every change is made here, and nobody else is to hear of it. */
export function aloneControl(clock: Clock, describe: () => NodeFacts): Control {
  return {
    isAlone: true,
    isAdmitted: true,
    number: 0,
    share: () => {},
    start: () => {},
    commit: async ({ enforced }) => ({
      state: 'committed',
      sessions: (await enforced) ?? 0,
      confirmed: [],
      unstored: [],
      missing: [],
      fenced: [],
      isDurable: true,
      isHere: true,
    }),
    sync: () => Promise.resolve(true),
    refusal: undefined,
    onFence: () => {},
    checkLease: () => {},
    get self() {
      return { ...describe(), id: '', number: 0, applied: '' }
    },
    nodes: [],
    questions: undefined,
    calls: undefined,
    problems: [],
    figures: undefined,
    get upstreamMs() {
      return clock.wallMs()
    },
    stop: () => Promise.resolve(),
  }
}

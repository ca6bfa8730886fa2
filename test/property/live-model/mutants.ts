import type { Edit } from '../../support/mutated.ts'

const LOADS = 'web/client/subscription/loads.ts'
const NOTICES = 'server/access/client/outage-notice.ts'

/** Faults to plant, each with the model's finding. */
export const MUTANTS: readonly (Edit & { readonly breaks: RegExp })[] = [
  {
    name: 'a failed load counts as done',
    breaks: /live and wrong/,
    file: LOADS,
    search: 'failure = { error }',
    replace: '',
  },
  {
    name: 'messages do not wait for onStale',
    breaks: /onStale is live and wrong/,
    file: LOADS,
    search: 'loader.hold?.(attempt)',
    replace: '',
  },
  {
    name: 'a message during a call of onChange causes no further one',
    breaks: /onChange is live and wrong/,
    file: LOADS,
    search: '(this.hasFailed && !this.#running)',
    replace: 'this.hasFailed || this.#running',
  },
  {
    name: 'onGap is not repeated if it brings no snapshot',
    breaks: /snapshot is pending/,
    file: 'web/bindings/store/gap-reloads.ts',
    search: 'if (signal.aborted || !parts.recovery().needsSnapshot) return',
    replace: 'return',
  },
  {
    name: 'no peer reports a crashed instance',
    breaks: /live and wrong/,
    file: NOTICES,
    search: 'this.#parts.control.lostPublisherMs ?? 0',
    replace: '0',
  },
  {
    name: 'a publish that fails in a short outage is not reported',
    breaks: /live and wrong/,
    file: NOTICES,
    search: 'Math.max(this.#failedMs,',
    replace: 'Math.max(0,',
  },
  {
    name: 'an instance that restarts in order forgets a loss that it has not reported',
    breaks: /live and wrong/,
    file: 'server/host/assembly/lifecycle.ts',
    search: 'core.control.stop(lapses)',
    replace: 'core.control.stop()',
  },
  {
    name: 'a page keeps its token after an outage',
    breaks: /for a removed member/,
    file: 'web/client/registry/outages.ts',
    search: 'this.#parts.ended(Number(agoMs))',
    replace: '',
  },
]

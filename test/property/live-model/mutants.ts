import type { Edit } from '../../support/mutated.ts'

const LOADS = 'web/client/subscription/loads.ts'
const COVERAGE = 'web/client/subscription/coverage.ts'
const NOTICES = 'server/access/client/outage-notice.ts'

/** Faults to plant, each with the model's finding. */
export const MUTANTS: readonly (Edit & { readonly breaks: RegExp })[] = [
  {
    name: 'a message that waits for a load leaves the page live',
    breaks: /(onChange|useLive) is live and over 5 s behind/,
    file: COVERAGE,
    search: 'Math.min(this.#oldestMs, this.expiresMs) + GRACE_MS',
    replace: 'this.expiresMs + GRACE_MS',
  },
  {
    name: 'a slow reload leaves the element live',
    breaks: /element is live and over 5 s behind/,
    file: COVERAGE,
    search: 'Math.min(this.#oldestMs, this.expiresMs) + GRACE_MS',
    replace: 'this.expiresMs + GRACE_MS',
  },
  {
    name: 'data never expires',
    breaks: /over a minute old/,
    file: LOADS,
    search: 'loader.maxAgeMs ?? Infinity',
    replace: 'Infinity',
  },
  {
    name: 'a hidden page stays live past its age',
    breaks: /over a minute old/,
    file: COVERAGE,
    search: 'nowMs >= this.#deadlineMs || (isExpired && isHidden)',
    replace: 'nowMs >= (isHidden ? this.#oldestMs + GRACE_MS : this.#deadlineMs)',
  },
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
    breaks: /is (pending|live and wrong)/,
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

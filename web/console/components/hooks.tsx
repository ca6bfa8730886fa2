import { showFigure } from '../model/format.ts'
import { HOOK_FAILURES, mergeHooks } from '../model/monitor/hooks.ts'
import { useSession } from '../model/session.ts'

const OUTCOMES = ['passed', 'replaced', 'dropped', 'rejected', ...HOOK_FAILURES]

/** The outcomes and the load of each publish hook. Shows nothing without one. */
export function HooksCard() {
  const readings = useSession().sampler.readings.value
  const hooks = mergeHooks(readings)
  if (hooks.length === 0) return null
  return (
    <section class="card hooks" aria-label="Publish hooks">
      <h2>
        Publish hooks <span class="quiet">since the start or the last reset</span>
      </h2>
      {hooks.map(({ name, counts, missingOn }) => (
        <div key={name} data-testid="hook">
          <p>
            <code>{name}</code>{' '}
            {missingOn.length > 0 && <span class="bad">is missing on {missingOn.join(', ')}</span>}
          </p>
          <Numbers counts={counts} />
        </div>
      ))}
    </section>
  )
}

function Numbers({ counts }: { readonly counts: ReadonlyMap<string, number> }) {
  const count = (name: string): number => counts.get(name) ?? 0
  const meanMs = count('calls') === 0 ? undefined : count('usec') / count('calls') / 1000
  const numbers = [
    ...OUTCOMES.map((outcome) => [outcome, showFigure(count(outcome))] as const),
    ['mean call', `${showFigure(meanMs)} ms`],
    ['in flight', showFigure(count('in_flight'))],
    ['waiting', showFigure(count('waiting'))],
  ]
  const isBad = (title: string): boolean =>
    HOOK_FAILURES.some((outcome) => outcome === title) && count(title) > 0
  return (
    <dl>
      {numbers.map(([title = '', value]) => (
        <div key={title}>
          <dt class="quiet small">{title}</dt>
          <dd class={isBad(title) ? 'bad' : undefined}>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

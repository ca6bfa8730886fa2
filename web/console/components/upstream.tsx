import { linkTo } from '../model/route.ts'
import type { Reading } from '../model/monitor/sampler.ts'
import { readUpstream } from '../model/monitor/upstream.ts'

/** Says which gateways have no working upstream, and why. Shows nothing while all do. */
export function UpstreamWarning({ readings }: { readonly readings: readonly Reading[] }) {
  const problems = readings.flatMap(({ gateway, fields }) =>
    (readUpstream(fields)?.problems ?? []).map((problem) =>
      readings.length > 1 ? `${gateway.name}: ${problem}` : problem,
    ),
  )
  if (problems.length === 0) return null
  return (
    <div class="problem" role="alert" data-testid="upstream-warning">
      <strong>The upstream is not ready.</strong> Messages may not reach subscribers.{' '}
      <a href={linkTo('health')}>View upstream links</a>
      <ul>
        {problems.map((problem) => (
          <li key={problem} class="bad">
            {problem}
          </li>
        ))}
      </ul>
    </div>
  )
}

import type { ComponentChildren } from 'preact'
import type { RuleChange } from '../model/access/acl-rules.ts'
import { coverageOf, type Affected, type Impact } from '../model/access/affected.ts'
import { plural } from '../model/format.ts'
import { useSession } from '../model/session.ts'
import { ConnectionLink, UserLink } from './links.tsx'

/** Body of a question about a user: the changes, what becomes of its connections, and a further consequence. */
export function changeBody(
  impact: Impact | undefined,
  consequence: string,
  change?: RuleChange,
): ComponentChildren {
  return (
    <>
      {change && <RuleDiff change={change} />}
      <ImpactList impact={impact} />
      {consequence !== '' && <p class="caution">{consequence}</p>}
    </>
  )
}

/** The rules that a change adds and removes, without passwords. */
export function RuleDiff({ change }: { readonly change: RuleChange }) {
  return (
    <ul class="diff" aria-label="Changes" tabindex={0}>
      {change.added.length + change.removed.length === 0 && <li>No permission changes.</li>}
      {change.removed.map((rule) => (
        <li key={`-${rule}`} data-change="removed">
          <b>Removed:</b> {shown(rule)}
        </li>
      ))}
      {change.added.map((rule) => (
        <li key={`+${rule}`} data-change="added">
          <b>Added:</b> {shown(rule)}
        </li>
      ))}
    </ul>
  )
}

function ImpactList({ impact }: { readonly impact: Impact | undefined }) {
  const session = useSession()
  if (!impact) return <p class="quiet">Could not determine the affected connections.</p>
  const { kept, closed, unsubscribed, missing, sample } = impact
  const all = plural(kept + closed + unsubscribed, 'live connection') + coverageOf(session)
  return (
    <div data-testid="affected">
      {missing.length > 0 && (
        <p class="caution">
          <b>No count from {missing.join(', ')}.</b> Connections there may be closed too.
        </p>
      )}
      <p>
        Of {all}, <b>{closed === 0 ? 'none' : closed.toLocaleString('en')} will be closed</b>
        {unsubscribed > 0 && (
          <b>, and {unsubscribed.toLocaleString('en')} will lose subscriptions</b>
        )}
        .
      </p>
      <Sample affected={{ count: closed + unsubscribed, sample }} />
    </div>
  )
}

/** Number of affected live connections, and some of them. */
export function AffectedList({ affected }: { readonly affected: Affected }) {
  const session = useSession()
  return (
    <div data-testid="affected">
      <p>
        <b>{plural(affected.count, 'live connection')}</b> affected
        {coverageOf(session)}
        {affected.sample.length > 0 && ':'}
      </p>
      <Sample affected={affected} />
    </div>
  )
}

/** The users behind a count of connections. */
export function Sample({ affected: { count, sample } }: { readonly affected: Affected }) {
  if (sample.length === 0) return null
  return (
    <ul class="sample" data-testid="sample">
      {sample.map((row) => (
        <li key={row.id}>
          <UserLink user={row.user} /> <span class="quiet">{row.origin || row.address}</span>{' '}
          <ConnectionLink id={row.id} />
        </li>
      ))}
      {count > sample.length && (
        <li class="quiet">and {(count - sample.length).toLocaleString('en')} more</li>
      )}
    </ul>
  )
}

function shown(rule: string): string {
  return /^[><#!]./.test(rule) ? `${rule[0]}(password)` : rule
}

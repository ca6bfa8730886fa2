import { showTime } from '../model/format.ts'
import { explain } from '../model/errors.ts'
import { useSession } from '../model/session.ts'

/** Message about an error. Shows nothing without an error. */
export function Problem({ error }: { readonly error: unknown }) {
  if (error === undefined) return null
  const [title, detail] = explain(error)
  return (
    <div class="problem" role="alert" data-testid="problem">
      <strong>{title}</strong> {detail}
    </div>
  )
}

/** Says how old the page's data is while the server cannot be asked. */
export function OutageNote() {
  const outage = useSession().outage.value
  if (!outage) return null
  return (
    <div class="problem outage" role="alert" data-testid="outage">
      <strong>Out of date.</strong> {outage.cause}, so this is the state at{' '}
      {showTime(outage.sinceMs)} or earlier. It updates when the server is back.
    </div>
  )
}

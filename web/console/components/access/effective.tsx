import { readPermissions } from '../../model/access/effective.ts'
import { useResource } from '../../model/resource.ts'
import { useSession } from '../../model/session.ts'
import { GlobLink } from '../links.tsx'
import { Problem } from '../problem.tsx'

const REFRESH_MS = 5_000

/** The channels that a token session can use under its ceilings. */
export function EffectivePermissions({ id }: { readonly id: string }) {
  const { fleet } = useSession()
  const { value, error } = useResource(
    async (source) => readPermissions(await fleet.find(['RESPCAST', 'PERMISSIONS', id], source)),
    id,
    REFRESH_MS,
  )
  return (
    <>
      <h3>Allowed channels</h3>
      <p class="quiet small">
        Revocations and the token's deny claim can exclude channels that a pattern matches.
      </p>
      <Problem error={error} />
      <ul class="alternatives" data-testid="allowed">
        {value?.actions.map(([action, entries]) => (
          <li key={action}>
            <span>{action}</span>
            <span class="on">
              {entries.length === 0 && <span class="quiet">no channels</span>}
              {entries.map((globs) => (
                <code key={globs.join(' ')}>
                  {globs.map((glob, at) => [at === 0 ? '&' : ' within ', <GlobLink glob={glob} />])}
                </code>
              ))}
            </span>
          </li>
        ))}
      </ul>
      {value?.removals.map((sentence) => (
        <p key={sentence} class="warn effect">
          {sentence}
        </p>
      ))}
    </>
  )
}

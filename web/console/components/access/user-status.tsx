import { userOf, type Subject } from '../../../../shared/protocol/subject.ts'
import { loginFailureText } from '../../model/access/denials.ts'
import type { RevocationRow } from '../../model/access/revocations.ts'
import { concerns, mergeTokenUser } from '../../model/access/token-user.ts'
import { showDate } from '../../model/format.ts'
import { useResource, type Resource } from '../../model/resource.ts'
import { linkTo } from '../../model/route.ts'
import { useSession } from '../../model/session.ts'
import { Problem } from '../problem.tsx'
import { RevocationPanel } from './revocations.tsx'

const REFRESH_MS = 3_000

/** The reasons why a token user may be out: their last rejected login, and the revocations that apply. */
export function UserStatus(props: {
  readonly subject: Subject
  readonly isOffline: boolean
  readonly revocations: Resource<readonly RevocationRow[]>
}) {
  const { subject, revocations } = props
  const { fleet } = useSession()
  const { value, error, loading } = useResource(
    async (source) => {
      const answers = await fleet.askAll(['RESPCAST', 'USER', userOf(subject)], source)
      return mergeTokenUser(answers.map(({ reply }) => reply))
    },
    '',
    REFRESH_MS,
  )
  const tokens = value?.tokens ?? []
  const rows = revocations.value
    ?.filter((row) => concerns(row, subject, tokens))
    .sort((one, other) => rankOf(one) - rankOf(other))
  const isUnsure =
    !loading && tokens.length === 0 && rows?.some(({ holder }) => holder.kind !== 'SUB')
  return (
    <>
      <Problem error={error} />
      {value?.rejection && (
        <p class="caution" data-testid="last-login">
          <strong>A login was rejected</strong> at {showDate(value.rejection.atMs)}:{' '}
          {loginFailureText(value.rejection.reason)}.
        </p>
      )}
      {value && !value.rejection && props.isOffline && (
        <p class="quiet" data-testid="last-login">
          {value.seenAtMs === undefined ? (
            <>
              A login whose signature cannot be verified has no known user, and appears only under{' '}
              <a href={linkTo('audit', { feed: 'refusals' })}>Denials</a>.
            </>
          ) : (
            `Last seen at ${showDate(value.seenAtMs)}.${value.ending && ` The session ended: ${value.ending}.`}`
          )}
        </p>
      )}
      <RevocationPanel
        resource={{ ...revocations, value: loading ? undefined : rows }}
        note={isUnsure ? 'that may apply: no recent token of this user is known' : undefined}
        empty="No revocations apply to this user."
      />
    </>
  )
}

/** Orders the list so that many closed channels cannot hide a ban. */
function rankOf({ channel, holder }: RevocationRow): number {
  return (channel === undefined ? 0 : 2) + (holder.kind === 'SUB' ? 0 : 1)
}

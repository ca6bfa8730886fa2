import { undo } from '../../../../shared/access-tasks.ts'
import { showId } from '../../../../shared/id.ts'
import { effectOf, type Phrase } from '../../model/access/effect.ts'
import {
  parseRevocation,
  type Restriction,
  type RevocationRow,
} from '../../model/access/revocations.ts'
import { announceOutcome, confirm } from '../../model/messages.ts'
import { listOf } from '../../model/reply.ts'
import { useResource, type Resource } from '../../model/resource.ts'
import { linkTo } from '../../model/route.ts'
import { useServerTimeMs } from '../../model/server-time.ts'
import { useSession } from '../../model/session.ts'
import { ActionButton } from '../action-button.tsx'
import { Panel } from '../channel/panel.tsx'
import { GlobLink, RoleLinks, UserLink } from '../links.tsx'
import { Problem } from '../problem.tsx'

const REFRESH_MS = 5_000
const MAX_PANEL_ROWS = 50

/** Polls the active revocations, newest first: all of them, those that match a channel, or those that may apply to a user. */
export function useRevocations({
  channel,
  user,
  isOn = true,
}: {
  readonly channel?: Uint8Array
  readonly user?: string
  readonly isOn?: boolean
} = {}): Resource<readonly RevocationRow[]> {
  const session = useSession()
  const filter = [...(channel ? ['CHANNEL', channel] : []), ...(user ? ['USER', user] : [])]
  return useResource(
    async (source) =>
      listOf(isOn ? await session.send(['TOKEN', 'REVOCATIONS', ...filter], source) : [])
        .map(parseRevocation)
        .reverse(),
    '',
    REFRESH_MS,
  )
}

/** A revocation in words, with links. */
export function EffectSentence({ restriction }: { readonly restriction: Restriction }) {
  const { label, phrases } = effectOf(restriction, useServerTimeMs())
  return (
    <span class="effect">
      <span class="badge">{label}</span> {phrases.map(linked)}
    </span>
  )
}

function linked(phrase: Phrase) {
  if (typeof phrase === 'string') return phrase
  if (phrase.link === 'user') return <UserLink user={phrase.name} />
  return phrase.link === 'role' ? (
    <RoleLinks roles={[phrase.name]} />
  ) : (
    <GlobLink glob={phrase.name} />
  )
}

/** Lifts a revocation, after a confirmation. */
export function UndoButton(props: { readonly row: RevocationRow; readonly onDone: () => void }) {
  const session = useSession()
  const id = showId(props.row.id)
  const lift = async (): Promise<void> => {
    const command = undo(props.row.id)
    const confirmed = await confirm({
      title: `Undo revocation ${id}?`,
      body: (
        <>
          <p>
            <EffectSentence restriction={props.row} />
          </p>
          <p>
            Undoing it restores this access, also for older tokens that have not expired. Other
            revocations still apply.
          </p>
        </>
      ),
      commands: [command],
      action: 'Undo',
    })
    if (!confirmed) return
    await announceOutcome(async () => {
      await session.send(command)
      return `Revocation ${id} undone`
    })
    props.onDone()
  }
  return (
    <ActionButton
      needs="token|unrevoke"
      class="small"
      label={`Undo revocation ${id}`}
      onClick={() => void lift()}
    >
      Undo
    </ActionButton>
  )
}

/** The revocations on the page of a user or channel. */
export function RevocationPanel(props: {
  readonly resource: Resource<readonly RevocationRow[]>
  readonly empty: string
  readonly note?: string | undefined
}) {
  const { value, error, refresh } = props.resource
  const rows = value ?? []
  return (
    <Panel title="Revocations" note={props.note}>
      <Problem error={error} />
      {rows.length > 0 ? (
        <ul class="revocations">
          {rows.slice(0, MAX_PANEL_ROWS).map((row) => (
            <li key={row.id}>
              <div>
                <EffectSentence restriction={row} />
                <p class="quiet small">
                  ID {showId(row.id)}, by {row.by}
                  {row.reason && `: ${row.reason}`}
                </p>
              </div>
              <UndoButton row={row} onDone={refresh} />
            </li>
          ))}
        </ul>
      ) : (
        error === undefined && <p class="quiet">{value ? props.empty : 'Loading ...'}</p>
      )}
      {rows.length > MAX_PANEL_ROWS && (
        <a href={linkTo('revocations')}>{rows.length - MAX_PANEL_ROWS} more in the full list</a>
      )}
    </Panel>
  )
}

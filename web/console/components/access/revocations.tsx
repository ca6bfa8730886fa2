import { undo } from '../../../../shared/operations/access-tasks.ts'
import { showId } from '../../../../shared/base/id.ts'
import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { sendChange } from '../../model/access/admin-commands.ts'
import { effectOf, type Phrase } from '../../model/access/effect.ts'
import {
  parseRevocation,
  type Restriction,
  type RevocationRow,
} from '../../model/access/revocations.ts'
import { isStanding, standingLike } from '../../model/access/standing.ts'
import { errorText } from '../../model/errors.ts'
import { announce, announceFailure, confirm } from '../../model/messages.ts'
import { listOf, textOf } from '../../model/reply.ts'
import { useResource, type Resource } from '../../model/resource.ts'
import { linkTo } from '../../model/route.ts'
import { useSession } from '../../model/session.ts'
import { ActionButton } from '../action-button.tsx'
import { Panel } from '../channel/panel.tsx'
import { GlobLink, RoleLinks, UserLink } from '../links.tsx'
import { Problem } from '../problem.tsx'

const REFRESH_MS = 5_000
const MAX_PANEL_ROWS = 50
const NEWEST = ['TOKEN', 'REVOCATIONS', 'REV', 'COUNT', '200'] as const

interface RevocationPage {
  readonly rows: readonly RevocationRow[]
  /** The cursor of the next page; undefined on the last. */
  readonly next: string | undefined
}

function pageOf(reply: RespValue): RevocationPage {
  const [cursor, entries] = listOf(reply)
  return { rows: listOf(entries).map(parseRevocation), next: textOf(cursor) || undefined }
}

/** Polls one page of the active revocations that match a search, newest first. */
export function useRevocationPage(search: string, cursor = ''): Resource<RevocationPage> {
  const session = useSession()
  const words = [...(search ? ['SEARCH', search] : []), ...(cursor ? ['CURSOR', cursor] : [])]
  return useResource(
    async (source) => pageOf(await session.send([...NEWEST, ...words], source)),
    `${cursor} ${search}`,
    REFRESH_MS,
  )
}

/** Polls the newest revocations that match a channel, or that may apply to a user. */
export function useRevocations({
  channel,
  user = '',
  isOn = true,
}: {
  readonly channel?: Uint8Array
  readonly user?: string
  readonly isOn?: boolean
}): Resource<readonly RevocationRow[]> {
  const session = useSession()
  // Each filter has its own page, so that routine revocations cannot hide a ban, a mute or a closure.
  const filters = channel
    ? [
        // The empty user leaves those that name no subject.
        ['CHANNEL', channel, 'USER', ''],
        ['CHANNEL', channel, 'SEARCH', 'muted'],
        ['CHANNEL', channel],
      ]
    : [
        ['SUB', user, 'SEARCH', 'banned'],
        ['SUB', user],
        ['USER', user, 'KIND', 'group,role,kid,key,issuer,all'],
        ['USER', user, 'KIND', 'channel'],
        ['USER', user, 'KIND', 'jti'],
      ]
  return useResource(
    async (source) => {
      if (!isOn) return []
      const asked = filters.map((filter) => session.send([...NEWEST, ...filter], source))
      const rows = (await Promise.all(asked)).flatMap((reply) => pageOf(reply).rows)
      return [...new Map(rows.map((row) => [row.id, row])).values()]
    },
    '',
    REFRESH_MS,
  )
}

/** A revocation in words, with links. */
export function EffectSentence({ restriction }: { readonly restriction: Restriction }) {
  const { label, phrases } = effectOf(restriction, useSession().nowMs)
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

/** Lifts a revocation after a confirmation, together with its repeats, each of which would keep the user out. */
export function UndoButton(props: { readonly row: RevocationRow; readonly onDone: () => void }) {
  const session = useSession()
  const id = showId(props.row.id)
  const lift = async (): Promise<void> => {
    const { row } = props
    const alike = isStanding(row, session.nowMs) ? await standingLike(session, row) : []
    const rows = [row, ...alike.filter((each) => each.id !== row.id)]
    const commands = rows.map((each) => undo(each.id))
    const ids = rows.map((each) => showId(each.id)).join(', ')
    const ending = rows.length === 1 ? '' : 's'
    const confirmed = await confirm({
      title: `Undo revocation${ending} ${ids}?`,
      body: (
        <>
          {rows.map((each) => (
            <p key={each.id}>
              <EffectSentence restriction={each} />
            </p>
          ))}
          <p>
            This restores this access, also for older tokens that have not expired. Other
            revocations still apply.
          </p>
        </>
      ),
      commands,
      action: 'Undo',
    })
    if (!confirmed) return
    const sent = await Promise.all(commands.map((command) => sendChange(session, command)))
    announce(`Revocation${ending} ${ids} undone.`, sent.find(({ caveat }) => caveat)?.caveat)
  }
  return (
    <ActionButton
      needs="token|unrevoke"
      class="small"
      label={`Undo revocation ${id}`}
      onClick={() =>
        void lift()
          .catch((error: unknown) => announceFailure(errorText(error)))
          .then(props.onDone)
      }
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
                  ID {showId(row.id)}
                  {row.by && `, by ${row.by}`}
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
      {rows.length > MAX_PANEL_ROWS && <a href={linkTo('revocations')}>More in the full list</a>}
    </Panel>
  )
}

import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { parseRevocation, type RevocationRow } from '../../model/access/revocations.ts'
import { listOf, textOf } from '../../model/reply.ts'
import { useResource, type Resource } from '../../model/resource.ts'
import { linkTo } from '../../model/route.ts'
import { useSession } from '../../model/session.ts'
import { Panel } from '../channel/panel.tsx'
import { Problem } from '../problem.tsx'
import { EffectSentence, Provenance } from './effect-sentence.tsx'
import { UndoButton } from './undo-button.tsx'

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
                <Provenance row={row} />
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

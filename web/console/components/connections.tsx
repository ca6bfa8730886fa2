import { showId } from '../../../shared/base/id.ts'
import { subjectOf } from '../../../shared/protocol/subject.ts'
import type { ConnectionRow } from '../model/client-list.ts'
import { showBytes, showSeconds } from '../model/format.ts'
import { numberOf } from '../model/reply.ts'
import { useResource } from '../model/resource.ts'
import { useSession } from '../model/session.ts'
import { ActionButton } from './action-button.tsx'
import { killConnections, signOutUsers } from './connection-questions.tsx'
import type { Column } from './table/data-table.tsx'
import { RoleLinks, UserLink } from './links.tsx'

/** One very long name must not squeeze the other columns. Characters. */
const WIDEST = 64

/** The id of the console's own connection; undefined while it is not known. */
export function useOwnId(): string | undefined {
  const session = useSession()
  return useResource(
    async () => String(numberOf(await session.send(['CLIENT', 'ID']))),
    session.state.value.status,
  ).value
}

/** Revokes the tokens of those users that are subjects, after a question. */
export function SignOutButton(props: {
  readonly users: readonly string[]
  readonly text: string
  readonly onDone: () => void
}) {
  const session = useSession()
  const subjects = [...new Set(props.users)].filter((user) => subjectOf(user))
  const revoke = async (): Promise<void> => {
    if (await signOutUsers(session, subjects)) props.onDone()
  }
  return (
    <ActionButton
      needs="token|revoke"
      unless={subjects.length === 0 && 'Select a token-authenticated connection'}
      class="danger"
      onClick={() => void revoke()}
    >
      {props.text}
    </ActionButton>
  )
}

/** Kills connections, after a question. */
export function KillButton(props: {
  readonly victims: readonly ConnectionRow[]
  readonly text: string
  readonly onDone: () => void
}) {
  const session = useSession()
  const kill = async (): Promise<void> => {
    if (await killConnections(session, props.victims)) props.onDone()
  }
  return (
    <ActionButton
      needs="client|kill"
      unless={props.victims.length === 0 && "Select a connection other than the console's own"}
      class="danger"
      onClick={() => void kill()}
    >
      {props.text}
    </ActionButton>
  )
}

/** The columns for some connections. Names share the width by their length, and a column that would be empty is left out. */
export function connectionColumns(
  rows: readonly ConnectionRow[],
): readonly Column<ConnectionRow>[] {
  const longest = (textOf: (row: ConnectionRow) => string, least: number): number =>
    Math.min(
      WIDEST,
      rows.reduce((most, row) => Math.max(most, textOf(row).length), least),
    )
  const span = (key: 'ageSeconds' | 'idleSeconds', title: string): Column<ConnectionRow> => ({
    key,
    title,
    width: '4.2rem',
    align: 'end',
    value: (row) => row[key],
    cell: (row) => showSeconds(row[key]),
  })
  const tokenEnd: Column<ConnectionRow> = {
    key: 'token',
    title: 'Expires',
    width: '4.2rem',
    align: 'end',
    value: (row) => row.tokenEndsAtMs ?? 0,
    cell: (row) => (row.tokenEndsAtMs ? showSeconds((row.tokenEndsAtMs - Date.now()) / 1000) : ''),
  }
  return [
    {
      key: 'id',
      title: 'ID',
      width: `${longest((row) => showId(Number(row.id)), 3) * 0.55}rem`,
      align: 'end',
      value: (row) => Number(row.id),
      cell: (row) => (
        <>
          <span>{showId(Number(row.id))}</span>
          {row.gateway !== '' && <small title={row.gateway}>{row.gateway}</small>}
        </>
      ),
    },
    {
      key: 'user',
      title: 'User',
      width: `minmax(6rem, ${longest((row) => row.user, 16)}fr)`,
      narrow: true,
      value: (row) => row.user,
      cell: (row) => (
        <>
          <UserLink user={row.user} />
          <small>
            <RoleLinks roles={row.roles} /> {row.name}
          </small>
        </>
      ),
    },
    {
      key: 'address',
      title: 'Address',
      width: `minmax(6rem, ${longest(
        (row) => row.address,
        longest((row) => row.origin, 8),
      )}fr)`,
      value: (row) => `${row.origin} ${row.address}`,
      cell: (row) => (
        <>
          <span title={row.address}>{row.address}</span>
          <small title={row.origin}>{row.origin}</small>
        </>
      ),
    },
    { key: 'transport', title: 'Transport', width: '4.6rem', value: (row) => row.transport },
    span('ageSeconds', 'Age'),
    span('idleSeconds', 'Idle'),
    {
      key: 'queue',
      title: 'Queue',
      width: '4.4rem',
      narrow: true,
      align: 'end',
      value: (row) => row.queuedBytes,
      cell: (row) => (
        <span class={row.queuedBytes > 0 ? 'warn' : 'quiet'}>{showBytes(row.queuedBytes)}</span>
      ),
    },
    {
      key: 'subscriptions',
      title: 'Subs',
      width: '2.8rem',
      narrow: true,
      align: 'end',
      value: (row) => row.subscriptions,
    },
    ...(rows.some((row) => row.tokenEndsAtMs) ? [tokenEnd] : []),
  ]
}

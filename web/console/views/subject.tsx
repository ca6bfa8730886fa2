import { useMemo, useState } from 'preact/hooks'
import { showId } from '../../../shared/base/id.ts'
import { subjectOf } from '../../../shared/protocol/subject.ts'
import { useRevocations } from '../components/access/revocations.tsx'
import { TaskButton } from '../components/access/task-button.tsx'
import { UserStatus } from '../components/access/user-status.tsx'
import { connectionColumns, KillButton, useOwnId } from '../components/connections.tsx'
import { DataTable } from '../components/table/data-table.tsx'
import { ChannelMatrix, ExplanationCard } from '../components/explanation.tsx'
import { SelectField } from '../components/fields.tsx'
import { Ranking } from '../components/figures.tsx'
import { FleetBar, useFleetResource } from '../components/fleet-bar.tsx'
import { ChannelLink } from '../components/links.tsx'
import { Problem } from '../components/problem.tsx'
import { Subscriptions } from '../components/subscriptions.tsx'
import { ViewHeader } from '../components/view-header.tsx'
import { mergeAclLog } from '../model/access/audit.ts'
import { parseExplanation } from '../model/access/explanation.ts'
import { TASKS } from '../model/access/tasks.ts'
import { readClients, type ConnectionRow } from '../model/client-list.ts'
import type { Command } from '../model/commands.ts'
import { showSeconds } from '../model/format.ts'
import { bytesOf, fieldsOf, recordOf } from '../model/reply.ts'
import { useResource } from '../model/resource.ts'
import { go, linkTo, route } from '../model/route.ts'
import { useSession } from '../model/session.ts'

const REFRESH_MS = 3_000
const SLOW_REFRESH_MS = 10_000

const USER_TASKS = [TASKS.signOut, TASKS.ban, TASKS.mute, TASKS.remove]

/** One subject of tokens, or one ACL user: its sessions, grants and refusals, and the means to cut it off. */
export function SubjectView() {
  const session = useSession()
  const user = route.value.parameters.get('user') ?? ''
  const subject = subjectOf(user)
  const ownId = useOwnId()
  const revocations = useRevocations({ user, isOn: subject !== undefined })
  const { value, error, loading, refresh } = useFleetResource(
    async (source) =>
      readClients(await session.fleet.ask(['RESPCAST', 'CLIENTS', 'USER', user], source)).filter(
        (row) => row.user === user,
      ),
    '',
    REFRESH_MS,
  )
  const rows = value ?? []
  const columns = useMemo(() => connectionColumns(rows), [value])
  const isPartial = session.fleet.chosen.value !== 0 || session.fleet.failures.value.length > 0
  const absent = isPartial ? 'Not connected to the gateways shown.' : 'Not connected.'
  const forTokens = [
    'TOKEN EXPLAIN CLIENT id',
    'TOKEN REVOCATIONS USER name',
    'TOKEN REVOKE kind target ...',
    'TOKEN UNREVOKE id',
    'RESPCAST USER name',
    'RESPCAST PERMISSIONS id',
    'RESPCAST SUBSCRIPTIONS id',
  ]
  const reload = (): void => {
    refresh()
    revocations.refresh()
  }
  return (
    <>
      <ViewHeader
        title={user}
        kind={subject ? `Subject of issuer ${subject.issuer}` : 'ACL user'}
        commands={[
          'RESPCAST CLIENTS USER name',
          'ACL LOG',
          'CLIENT KILL ID id',
          ...(subject ? forTokens : []),
        ]}
      >
        {subject ? (
          USER_TASKS.map((task) => (
            <TaskButton key={task.label} task={task} user={user} onSent={reload} />
          ))
        ) : (
          <a href={linkTo('users', { name: user })}>Rules</a>
        )}
        <KillButton
          victims={rows.filter(({ id }) => id !== ownId)}
          text="Kill sessions"
          onDone={refresh}
        />
      </ViewHeader>
      <Problem error={error} />
      <FleetBar />
      {subject && (
        <UserStatus subject={subject} isOffline={value?.length === 0} revocations={revocations} />
      )}
      <h2>
        Sessions <span class="quiet">{value?.length}</span>
      </h2>
      <DataTable
        label="Sessions"
        rows={rows}
        columns={columns}
        rowKey={(row) => row.id}
        empty={value ? absent : loading ? 'Loading ...' : 'Not loaded.'}
        onOpen={(row) => go('connections', { id: row.id })}
      />
      {subject && rows.length > 0 && <SessionDetails user={user} sessions={rows} />}
      <Refusals user={user} />
    </>
  )
}

/** Each session has its own token, so subscriptions and grants are shown for one of them. */
function SessionDetails({
  user,
  sessions,
}: {
  readonly user: string
  readonly sessions: readonly ConnectionRow[]
}) {
  const session = useSession()
  const [chosen, setChosen] = useState('')
  const id = (sessions.find((row) => row.id === chosen) ?? sessions[0])?.id ?? ''
  const command: Command = ['TOKEN', 'EXPLAIN', 'CLIENT', id]
  const { value, error } = useResource(
    async (source) => parseExplanation(await session.fleet.find(command, source)),
    id,
    SLOW_REFRESH_MS,
  )
  return (
    <>
      {sessions.length > 1 && (
        <div class="fields">
          <SelectField
            label="Show subscriptions and permissions for session"
            value={id}
            options={sessions.map(
              (row) => [row.id, `#${showId(Number(row.id))} ${row.address}`] as const,
            )}
            onChange={setChosen}
          />
        </div>
      )}
      <section class="card" data-testid="subscriptions">
        <h3>Subscriptions</h3>
        <Subscriptions id={id} user={user} refreshMs={REFRESH_MS} />
      </section>
      <Problem error={error} />
      {value && <ExplanationCard explanation={value} subject={command} />}
      <ChannelMatrix key={id} subject={command} />
    </>
  )
}

function Refusals({ user }: { readonly user: string }) {
  const session = useSession()
  const { value, error } = useFleetResource(
    async (source) => mergeAclLog(await session.fleet.ask(['ACL', 'LOG', '128'], source)),
    '',
    SLOW_REFRESH_MS,
  )
  const rows = value?.flatMap(({ gateway, record: entry }) => {
    const text = fieldsOf(entry)
    if (text('username') !== user) return []
    const object =
      text('reason') === 'channel' ? (
        <ChannelLink name={bytesOf(recordOf(entry).get('object'))} />
      ) : (
        text('object')
      )
    return {
      key: `${gateway.id} ${text('entry-id')}`,
      name: (
        <>
          <span class="badge">{text('reason')}</span> {object}
        </>
      ),
      figures: [text('count'), showSeconds(Number(text('age-seconds')))],
    }
  })
  return (
    <Ranking
      title="Recent denials"
      columns={['Target', 'Count', 'Age']}
      rows={rows}
      empty="No entries in the ACL log."
      error={error}
    />
  )
}

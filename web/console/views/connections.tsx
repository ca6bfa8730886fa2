import { useCallback, useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { showId, parseId } from '../../../shared/base/id.ts'
import { subjectOf } from '../../../shared/protocol/subject.ts'
import { UserMatches } from '../components/access/user-matches.tsx'
import { DeniedNote } from '../components/action-button.tsx'
import { useConnections } from '../components/connection-list.ts'
import {
  connectionColumns,
  KillButton,
  SignOutButton,
  useOwnId,
} from '../components/connections.tsx'
import { UserLink } from '../components/links.tsx'
import { Dialog, Facts } from '../components/dialog.tsx'
import { FilteredTable } from '../components/table/filtered-table.tsx'
import { FleetBar, MissingGateways } from '../components/fleet-bar.tsx'
import { Problem } from '../components/problem.tsx'
import { Subscriptions } from '../components/subscriptions.tsx'
import { RefreshButton, ViewHeader } from '../components/view-header.tsx'
import { clientFields, parseClient } from '../model/client-list.ts'
import type { ConnectionRow } from '../model/client-list.ts'
import { plural } from '../model/format.ts'
import { idForms } from '../model/names.ts'
import { textOf } from '../model/reply.ts'
import { useResource, USUAL_REFRESH_MS } from '../model/resource.ts'
import { linkTo, route, setParameter } from '../model/route.ts'
import { useSession } from '../model/session.ts'

/** Filters by parameter of the address: the values that a connection has. */
const FACETS: Readonly<Record<string, (row: ConnectionRow) => readonly string[]>> = {
  role: (row) => row.roles,
  transport: (row) => [row.transport],
  issuer: (row) => {
    const subject = subjectOf(row.user)
    return subject ? [subject.issuer] : []
  },
}

/** The connected clients. */
export function ConnectionsView() {
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set())
  const [filter, setFilter] = useState('')
  const { parameters } = route.value
  const facets = Object.keys(FACETS).flatMap((name) => parameters.get(name) ?? [])
  const { resource, unloaded, loadMore } = useConnections([filter, ...facets].join(' ').trim())
  const ownId = useOwnId()
  // A restarted server gives the same IDs to other connections.
  useLayoutEffect(() => setChosen(new Set()), [useSession().logins.value])
  const open = openId()
  const rows = resource.value ?? []
  const where = useCallback(
    (row: ConnectionRow) =>
      Object.entries(FACETS).every(([name, valuesOf]) => {
        const wanted = parameters.get(name)
        return wanted === null || valuesOf(row).includes(wanted)
      }),
    [parameters],
  )
  const columns = useMemo(() => connectionColumns(rows.filter(where)), [resource.value, where])
  const victims = rows.filter((row) => chosen.has(row.id) && row.id !== ownId && where(row))
  const done = (): void => {
    setChosen(new Set())
    resource.refresh()
  }
  const isByQueue = parameters.get('sort') === 'queue'

  return (
    <>
      <ViewHeader
        title="Connections"
        commands={[
          'RESPCAST CLIENTS',
          'RESPCAST SEEN text',
          'CLIENT LIST ID id',
          'CLIENT KILL ID id',
          'TOKEN REVOKE SUB subject',
        ]}
      >
        <RefreshButton loading={resource.loading} onClick={resource.refresh} />
        <SignOutButton
          users={victims.map((row) => row.user)}
          text="Sign out selected"
          onDone={done}
        />
        <KillButton victims={victims} text={`Kill ${victims.length || 'selected'}`} onDone={done} />
      </ViewHeader>
      <FleetBar />
      <FilteredTable
        resource={resource}
        filterLabel="Search user, address, origin, command"
        textsOf={searchable}
        nameOf={({ user }) => user}
        where={where}
        actions={Object.entries(FACETS).map(([name, valuesOf]) => (
          <Facet key={name} name={name} values={rows.flatMap(valuesOf)} />
        ))}
        onFilter={setFilter}
        note={
          <>
            <UserMatches filter={filter} />
            {unloaded > 0 && (
              <p class="row" data-testid="unloaded">
                <span class="quiet">
                  {plural(unloaded, 'more connection')} not listed. The search and filters cover all
                  of them.
                </span>
                <button type="button" class="small" onClick={loadMore}>
                  Load more
                </button>
              </p>
            )}
          </>
        }
        label="Connections"
        columns={columns}
        rowKey={(row) => row.id}
        initialSorting={{ key: isByQueue ? 'queue' : 'id', descending: isByQueue }}
        selection={{ keys: chosen, onChange: setChosen }}
        empty="No connections."
        onOpen={(row) => setParameter('id', row.id)}
      />
      {open !== undefined && (
        <ConnectionDetails
          id={open}
          isOwn={open === ownId}
          onCut={() => {
            done()
            if (openId() === open) setParameter('id', '')
          }}
          onClose={() => setParameter('id', '')}
        />
      )}
    </>
  )
}

function openId(): string | undefined {
  return parseId(route.value.parameters.get('id') ?? '')?.toString()
}

function searchable(row: ConnectionRow): readonly string[] {
  return [
    ...idForms(Number(row.id)),
    row.user,
    row.address,
    row.name,
    row.origin,
    row.transport,
    ...row.roles.map((role) => `role:${role}`),
    row.command,
  ]
}

/** A filter by one property, with the number of connections for each value. */
function Facet({ name, values }: { readonly name: string; readonly values: readonly string[] }) {
  const chosen = route.value.parameters.get(name) ?? ''
  const counts = new Map<string, number>(chosen === '' ? [] : [[chosen, 0]])
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  return (
    <select
      class="facet"
      aria-label={`Filter by ${name}`}
      value={chosen}
      onChange={(event) => setParameter(name, event.currentTarget.value)}
    >
      <option value="">Any {name}</option>
      {[...counts.keys()].sort().map((value) => (
        <option key={value} value={value}>{`${value} (${counts.get(value)})`}</option>
      ))}
    </select>
  )
}

/** One connection: its line of CLIENT LIST, and its subscriptions. */
function ConnectionDetails(props: {
  readonly id: string
  /** It is the connection of the console itself. */
  readonly isOwn: boolean
  /** It was killed or revoked. */
  readonly onCut: () => void
  readonly onClose: () => void
}) {
  const session = useSession()
  const { id } = props
  const line = useResource(
    async (source) => {
      const answers = await session.fleet.askAll(['CLIENT', 'LIST', 'ID', id], source)
      const answer = answers.find(({ reply }) => textOf(reply) !== '')
      return { text: textOf(answer?.reply).trim(), gateway: answer?.gateway.name }
    },
    id,
    USUAL_REFRESH_MS,
  )
  const row = line.value?.text ? parseClient(line.value.text, line.value.gateway) : undefined
  return (
    <Dialog title={`Connection ${showId(Number(id))}`} wide onClose={props.onClose}>
      <Problem error={line.error} />
      {line.value?.text === '' &&
        (session.fleet.failures.value.length > 0 ? (
          <MissingGateways />
        ) : (
          <p>This connection is closed.</p>
        ))}
      {row && (
        <>
          <p class="row">
            <UserLink user={row.user} /> <span class="quiet">{row.origin || row.address}</span>
            {row.gateway !== '' && <span class="badge">on {row.gateway}</span>}
            {subjectOf(row.user) && (
              <a href={linkTo('tokens', { client: showId(Number(id)) })}>View permissions</a>
            )}
          </p>
          <h3>Subscriptions</h3>
          <Subscriptions id={id} user={row.user} />
          <h3>CLIENT LIST</h3>
          <Facts
            facts={[...new Map(clientFields(line.value?.text ?? '')).set('id', showId(Number(id)))]}
            empty="–"
            testId="client-fields"
          />
          <DeniedNote needs={['token|revoke', 'client|kill']} />
          <div class="dialog-footer">
            {props.isOwn && <span class="quiet">This is the console's own connection.</span>}
            {subjectOf(row.user) && (
              <SignOutButton users={[row.user]} text="Sign out" onDone={props.onCut} />
            )}
            <KillButton victims={props.isOwn ? [] : [row]} text="Kill" onDone={props.onCut} />
          </div>
        </>
      )}
    </Dialog>
  )
}

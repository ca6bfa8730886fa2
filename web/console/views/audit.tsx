import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { showId } from '../../../shared/base/id.ts'
import type { Column } from '../components/table/data-table.tsx'
import { FactsDialog } from '../components/dialog.tsx'
import { Choice } from '../components/fields.tsx'
import { FilteredTable } from '../components/table/filtered-table.tsx'
import { FleetBar, useFleetResource } from '../components/fleet-bar.tsx'
import { RefreshButton, ViewHeader } from '../components/view-header.tsx'
import { readAdminCommands } from '../model/access/admin-commands.ts'
import {
  mergeAclLog,
  mergeAudit,
  type AclLogRecord,
  type AuditRecord,
} from '../model/access/audit.ts'
import { denialReason, readAuthFailures } from '../model/access/denials.ts'
import type { AuthFailures } from '../model/access/denials.ts'
import type { Answer } from '../model/answers.ts'
import { fullCommandText } from '../model/commands.ts'
import { showDate, showRevocationOptions } from '../model/format.ts'
import { aclNamesIn, idForms } from '../model/names.ts'
import { bytesOf, fieldsOf, listOf, recordOf } from '../model/reply.ts'
import { useSession } from '../model/session.ts'
import type { FactList } from '../components/dialog.tsx'
import { ChannelLink, RevocationTarget, UserLink } from '../components/links.tsx'
import { route, setParameter } from '../model/route.ts'

/** The server keeps a thousand entries in memory. */
const AUDIT = ['RESPCAST', 'AUDIT', 'COUNT', '1000'] as const
const MODERATION = ['RESPCAST', 'AUDIT', 'MODERATION', 'COUNT', '1000'] as const
const COMMANDS = ['RESPCAST', 'AUDIT', 'COMMANDS', 'COUNT', '1000'] as const
const REFUSALS = ['ACL', 'LOG', '128'] as const
const AUTH_FAILURES = ['RESPCAST', 'AUTHFAILURES'] as const

const REFRESH_MS = 5_000

/** Each feed with the titles of its columns. One without a count has an empty title. */
const FEEDS = [
  {
    name: 'audit',
    title: 'Revocations',
    action: 'Action',
    what: 'Target',
    reason: 'Reason',
    count: 'Affected',
  },
  {
    name: 'commands',
    title: 'Admin commands',
    action: 'Result',
    what: 'Command',
    reason: 'Warnings',
    count: '',
  },
  {
    name: 'refusals',
    title: 'Denials',
    action: 'Type',
    what: 'Target',
    reason: 'Reason',
    count: 'Count',
  },
] as const

type Feed = (typeof FEEDS)[number]

/** Revocations, administrative commands and denials, newest first. */
export function AuditView() {
  const session = useSession()
  const feed = FEEDS.find(({ name }) => name === route.value.parameters.get('feed')) ?? FEEDS[0]
  const [opened, setOpened] = useState<AuditRow>()
  const [filter, setFilter] = useState('')
  /** Reads the audit files, so it runs on request only. */
  const [isSearching, setSearching] = useState(false)
  const searches = isSearching && feed.name === 'audit'
  const searchLabel = filter ? 'Search older entries of this user' : 'Hide routine entries'
  const resource = useFleetResource(
    async (source) => {
      const { fleet } = session
      if (searches) {
        const reply = await session.send(filter ? [...AUDIT, 'USER', filter] : MODERATION, source)
        return listOf(reply).map((record) =>
          parseAuditEntry({ record, hit: Number(fieldsOf(record)('hit')) }),
        )
      }
      if (feed.name === 'commands') return (await fleet.ask(COMMANDS, source)).flatMap(commandRows)
      if (feed.name === 'audit')
        return mergeAudit(await fleet.ask(AUDIT, source)).map(parseAuditEntry)
      const [entries, reasons] = await Promise.all([
        fleet.ask(REFUSALS, source),
        // The log is useful without it, and the header reports a missing permission.
        fleet.ask(AUTH_FAILURES, source).catch(() => []),
      ])
      const failures = new Map(
        reasons.map(({ gateway, reply }) => [gateway.id, readAuthFailures(reply)]),
      )
      return mergeAclLog(entries).map((entry) =>
        parseLogEntry(entry, failures.get(entry.gateway.id) ?? new Map()),
      )
    },
    `${feed.name} ${searches}`,
    searches ? undefined : REFRESH_MS,
  )
  const columns = useMemo(() => columnsOf(feed).filter(({ title }) => title !== ''), [feed])
  return (
    <>
      <ViewHeader
        title="Audit"
        commands={[
          'RESPCAST AUDIT COUNT 1000',
          'RESPCAST AUDIT COMMANDS COUNT 1000',
          'ACL LOG 128',
          'RESPCAST AUTHFAILURES',
        ]}
      >
        <RefreshButton loading={resource.loading} onClick={resource.refresh} />
      </ViewHeader>
      <FleetBar />
      <FilteredTable
        resource={resource}
        filterLabel="Filter"
        textsOf={(row) => [
          row.action,
          row.by,
          row.address,
          row.what,
          row.reason,
          ...aclNamesIn(row.what),
          ...(row.id === undefined ? [] : idForms(row.id)),
        ]}
        choice={
          <Choice
            label="Feed"
            value={feed.name}
            options={FEEDS.map(({ name, title }) => [name, title] as const)}
            onChange={(chosen) => setParameter('feed', chosen)}
          />
        }
        onFilter={(text) => {
          setFilter(text.trim())
          setSearching(false)
        }}
        actions={
          feed.name === 'audit' && (
            <button type="button" onClick={() => setSearching(!searches)}>
              {searches ? 'Show the latest entries' : searchLabel}
            </button>
          )
        }
        tableKey={feed.name}
        label={`${feed.title}, newest first`}
        columns={columns}
        wraps
        rowKey={(row) => row.key}
        initialSorting={{ key: 'at', descending: true }}
        empty="No entries yet."
        onOpen={(row) => setOpened(row)}
      />
      {opened && (
        <FactsDialog
          title={`${opened.action} ${opened.what}`}
          facts={factsOf(opened, feed)}
          onClose={() => setOpened(undefined)}
        />
      )}
    </>
  )
}

function factsOf(row: AuditRow, feed: Feed): FactList {
  return [
    ['ID', row.id === undefined ? '' : showId(row.id)],
    ['Time', showDate(row.atMs)],
    ['User', row.by && <UserLink user={row.by} />],
    ['Address', row.address],
    [feed.what, row.showWhat()],
    [feed.reason, row.reason],
    [feed.count, feed.count && String(row.count)],
  ]
}

function columnsOf(feed: Feed): readonly Column<AuditRow>[] {
  return [
    {
      key: 'at',
      title: 'Time',
      width: '10.5rem',
      value: (row) => row.atMs,
      cell: (row) => <time>{showDate(row.atMs)}</time>,
    },
    {
      key: 'action',
      title: feed.action,
      width: '4.8rem',
      narrow: true,
      value: (row) => row.action,
    },
    {
      key: 'what',
      title: feed.what,
      width: feed.name === 'commands' ? 'minmax(0, 3fr)' : 'minmax(0, 1.4fr)',
      narrow: true,
      value: (row) => row.what,
      cell: (row) => row.showWhat(),
    },
    {
      key: 'by',
      title: 'User',
      width: 'minmax(0, 1fr)',
      value: (row) => row.by,
      cell: (row) => (
        <>
          {row.by && <UserLink user={row.by} />}
          <small>{row.address}</small>
        </>
      ),
    },
    {
      key: 'reason',
      title: feed.reason,
      width: 'minmax(0, 1.4fr)',
      value: (row) => row.reason,
    },
    {
      key: 'count',
      title: feed.count,
      width: '4.4rem',
      narrow: true,
      align: 'end',
      value: (row) => row.count,
    },
  ]
}

/** One line of a feed: an action of an operator, or a refusal. Texts are for display. */
interface AuditRow {
  readonly key: string
  /** Of a revocation. */
  readonly id?: number
  /** Milliseconds since 1970. */
  readonly atMs: number
  readonly action: string
  readonly by: string
  readonly address: string
  readonly what: string
  /** The same with links. */
  readonly showWhat: () => ComponentChildren
  readonly reason: string
  /** Number of sessions that were hit, or of refusals of the same kind. */
  readonly count: number
}

/** Reads one record of RESPCAST AUDIT. */
function parseAuditEntry({ record, hit }: AuditRecord): AuditRow {
  const text = fieldsOf(record)
  const words = [text('kind').toUpperCase(), text('target'), showRevocationOptions(text('options'))]
  const notes = [text('reason')]
  if (text('durable') === '0') notes.push('not persisted')
  return {
    key: `${text('at')}-${text('id')}-${text('action')}`,
    id: Number(text('id')),
    atMs: Number(text('at')),
    action: text('action'),
    by: text('by'),
    address: text('address'),
    showWhat: () => (
      <RevocationTarget
        kind={text('kind').toUpperCase()}
        target={text('target')}
        options={text('options')}
      />
    ),
    what: words.filter((word) => word !== '').join(' '),
    reason: notes.filter((note) => note !== '').join(', '),
    count: hit,
  }
}

function commandRows({ gateway, reply }: Answer): AuditRow[] {
  return readAdminCommands(reply).map(({ atMs, by, address, words, result, warnings }, at, all) => {
    const what = fullCommandText(words)
    return {
      key: `${gateway.id} ${atMs} ${all.length - at}`,
      atMs,
      action: result,
      by,
      address: gateway.name === '' ? address : `${address} on ${gateway.name}`,
      what,
      showWhat: () => what,
      reason: warnings.map((warning) => `${warning}.`).join(' '),
      count: 1,
    }
  })
}

/** Reads one record of ACL LOG. */
function parseLogEntry({ gateway, record }: AclLogRecord, failures: AuthFailures): AuditRow {
  const text = fieldsOf(record)
  const address = /(?:^| )addr=(\S*)/.exec(text('client-info'))?.[1] ?? ''
  return {
    key: gateway.id + text('entry-id'),
    atMs: Number(text('timestamp-last-updated')),
    action: text('reason'),
    by: text('username'),
    address: gateway.name === '' ? address : `${address} on ${gateway.name}`,
    showWhat: () =>
      text('reason') === 'channel' ? (
        <ChannelLink name={bytesOf(recordOf(record).get('object'))} />
      ) : (
        text('object')
      ),
    what: text('object'),
    reason: denialReason(record, failures),
    count: Number(text('count')),
  }
}

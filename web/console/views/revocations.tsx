import { useMemo, useState } from 'preact/hooks'
import { showId } from '../../../shared/base/id.ts'
import { EffectSentence } from '../components/access/effect-sentence.tsx'
import { useRevocationPage } from '../components/access/revocations.tsx'
import { UndoButton } from '../components/access/undo-button.tsx'
import { Pager, usePages } from '../components/channel/pager.tsx'
import type { Column } from '../components/table/data-table.tsx'
import { FactsDialog } from '../components/dialog.tsx'
import { MissingGateways } from '../components/fleet-bar.tsx'
import { FilteredTable } from '../components/table/filtered-table.tsx'
import { RefreshButton, ViewHeader } from '../components/view-header.tsx'
import { showDate } from '../model/format.ts'
import type { RevocationRow } from '../model/access/revocations.ts'
import { useSettled } from '../model/settled.ts'
import { RevocationFormCard } from './revocation-form.tsx'
import type { FactList } from '../components/dialog.tsx'
import { UserLink } from '../components/links.tsx'

/** Revokes tokens and channels, and lists the revocations in force. */
export function RevocationsView() {
  const [openedId, setOpenedId] = useState<number>()
  const [filter, setFilter] = useState('')
  const search = useSettled(filter.trim())
  const pages = usePages()
  const resource = useRevocationPage(search, pages.cursor)
  const { value, loading, refresh } = resource
  const opened = value?.rows.find(({ id }) => id === openedId)
  const columns = useMemo(() => columnsOf(refresh), [])

  return (
    <>
      <ViewHeader
        title="Revocations"
        commands={[
          'TOKEN REVOKE kind target ... DRYRUN',
          'TOKEN REVOKE kind target ...',
          'TOKEN REVOCATIONS REV COUNT 200 SEARCH text',
          'TOKEN UNREVOKE id',
        ]}
      >
        <RefreshButton loading={loading} onClick={refresh} />
      </ViewHeader>
      <MissingGateways />
      <RevocationFormCard onRevoked={refresh} />
      <h2 class="section">Active revocations</h2>
      <FilteredTable
        resource={{ ...resource, value: value?.rows }}
        filterLabel="Filter by user, channel, ID or reason"
        onFilter={(text) => {
          setFilter(text)
          pages.reset()
        }}
        actions={
          (pages.cursor ?? value?.next) && (
            <Pager pages={pages} next={value?.next} labels={['Newer', 'Older']} />
          )
        }
        label="Active revocations"
        wraps
        columns={columns}
        rowKey={(row) => String(row.id)}
        initialSorting={{ key: 'id', descending: true }}
        empty={search ? 'No matches.' : 'No active revocations.'}
        onOpen={(row) => setOpenedId(row.id)}
      />
      {opened && (
        <FactsDialog
          title={`Revocation ${showId(opened.id)}`}
          facts={factsOf(opened)}
          onClose={() => setOpenedId(undefined)}
        />
      )}
    </>
  )
}

function factsOf(row: RevocationRow): FactList {
  return [
    ['Effect', <EffectSentence restriction={row} />],
    ['Created', row.atMs ? showDate(row.atMs) : ''],
    ['Listed until', row.expiresAtMs ? showDate(row.expiresAtMs) : 'permanent'],
    ['Revoked by', row.by],
    ['Reason', row.reason],
    ['Message', row.message],
    ['Connections affected', String(row.hit)],
  ]
}

function columnsOf(onUndone: () => void): readonly Column<RevocationRow>[] {
  return [
    {
      key: 'id',
      title: 'ID',
      width: '8rem',
      align: 'end',
      // The ids of several gateways are in no useful order.
      value: (row) => row.atMs ?? 0,
      cell: (row) => showId(row.id),
    },
    {
      key: 'effect',
      title: 'Effect',
      width: 'minmax(7rem, 3fr)',
      narrow: true,
      value: ({ holder }) => `${holder.kind} ${holder.name}`,
      cell: (row) => <EffectSentence restriction={row} />,
    },
    {
      key: 'hit',
      title: 'Affected',
      width: '4.4rem',
      align: 'end',
      value: (row) => row.hit,
    },
    {
      key: 'by',
      title: 'Revoked by',
      width: 'minmax(8rem, 1fr)',
      value: (row) => row.by,
      cell: (row) => (
        <span title={row.atMs ? showDate(row.atMs) : ''}>
          {row.by && <UserLink user={row.by} />} <span class="quiet">{row.reason}</span>
        </span>
      ),
    },
    {
      key: 'undo',
      title: 'Action',
      width: '5rem',
      narrow: true,
      align: 'end',
      cell: (row) => <UndoButton row={row} onDone={onUndone} />,
    },
  ]
}

import { useMemo, useState } from 'preact/hooks'
import { showId } from '../../../shared/id.ts'
import { DataTable } from '../components/table/data-table.tsx'
import type { Column } from '../components/table/data-table.tsx'
import { FactsDialog } from '../components/dialog.tsx'
import { Problem } from '../components/problem.tsx'
import { MissingGateways } from '../components/fleet-bar.tsx'
import { RefreshButton, ViewHeader } from '../components/view-header.tsx'
import { announceOutcome, confirm } from '../model/messages.ts'
import { showDate, showLeft } from '../model/format.ts'
import { listOf } from '../model/reply.ts'
import { useResource } from '../model/resource.ts'
import { parseRevocation } from '../model/access/revocations.ts'
import type { RevocationRow } from '../model/access/revocations.ts'
import { useSession } from '../model/session.ts'
import type { Command } from '../model/commands.ts'
import { RevocationFormCard } from './revocation-form.tsx'
import type { FactList } from '../components/dialog.tsx'
import { ActionButton } from '../components/action-button.tsx'
import { RevocationTarget, UserLink } from '../components/links.tsx'

const REFRESH_MS = 5_000

/** Revokes tokens and channels, and lists the revocations in force. */
export function RevocationsView() {
  const session = useSession()
  const [opened, setOpened] = useState<RevocationRow>()
  const { value, error, loading, refresh } = useResource(
    async (source) =>
      listOf(await session.send(['TOKEN', 'REVOCATIONS'], source)).map(parseRevocation),
    '',
    REFRESH_MS,
  )
  const columns = useMemo(() => {
    const undo = async (row: RevocationRow): Promise<void> => {
      const command: Command = ['TOKEN', 'UNREVOKE', String(row.id)]
      const confirmed = await confirm({
        title: `Undo revocation ${row.id}?`,
        body: `${row.kind} ${row.target} will be accepted again. Clients that were disconnected must reconnect.`,
        commands: [command],
        action: 'Undo',
      })
      if (!confirmed) return
      await announceOutcome(async () => {
        await session.send(command)
        return `Revocation ${row.id} undone`
      })
      refresh()
    }
    return columnsOf((row) => void undo(row))
  }, [session])

  return (
    <>
      <ViewHeader
        title="Revocations"
        commands={[
          'TOKEN REVOKE kind target ... DRYRUN',
          'TOKEN REVOKE kind target ...',
          'TOKEN REVOCATIONS',
          'TOKEN UNREVOKE id',
        ]}
      >
        <RefreshButton loading={loading} onClick={refresh} />
      </ViewHeader>
      <MissingGateways />
      <RevocationFormCard onRevoked={refresh} />
      <h2 class="section">Active revocations</h2>
      <Problem error={error} />
      <DataTable
        label="Active revocations"
        rows={value ?? []}
        columns={columns}
        rowKey={(row) => String(row.id)}
        initialSorting={{ key: 'id', descending: true }}
        empty={value ? 'No active revocations.' : loading ? 'Loading ...' : 'Not loaded.'}
        onOpen={(row) => setOpened(row)}
      />
      {opened && (
        <FactsDialog
          title={`Revocation ${opened.id}`}
          facts={factsOf(opened)}
          onClose={() => setOpened(undefined)}
        />
      )}
    </>
  )
}

function factsOf(row: RevocationRow): FactList {
  return [
    ['Target', <RevocationTarget {...row} />],
    ['Created', row.atMs ? showDate(row.atMs) : ''],
    ['Expires', row.expiresAtMs ? showDate(row.expiresAtMs) : 'never'],
    ['Revoked by', row.by],
    ['Reason', row.reason],
    ['Connections affected', String(row.hit)],
  ]
}

function columnsOf(onUndo: (row: RevocationRow) => void): readonly Column<RevocationRow>[] {
  return [
    {
      key: 'id',
      title: 'ID',
      width: '8rem',
      align: 'end',
      // The ids of several gateways are in no useful order.
      value: (row) => row.atMs ?? 0,
      cell: (row) => <span title={String(row.id)}>{showId(row.id)}</span>,
    },
    {
      key: 'target',
      title: 'Target',
      width: 'minmax(7rem, 1.4fr)',
      narrow: true,
      value: (row) => `${row.kind} ${row.target}`,
      cell: (row) => <RevocationTarget {...row} />,
    },
    {
      key: 'hit',
      title: 'Affected',
      width: '4.4rem',
      narrow: true,
      align: 'end',
      value: (row) => row.hit,
    },
    {
      key: 'expires',
      title: 'Expires',
      width: '7rem',
      value: (row) => row.expiresAtMs ?? Infinity,
      cell: (row) => (row.expiresAtMs ? showLeft(row.expiresAtMs, Date.now()) : 'never'),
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
      cell: (row) => (
        <ActionButton
          needs="token|unrevoke"
          class="small"
          label={`Undo revocation ${row.id}`}
          onClick={() => onUndo(row)}
        >
          Undo
        </ActionButton>
      ),
    },
  ]
}

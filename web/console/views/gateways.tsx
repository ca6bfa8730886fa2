import { useLayoutEffect, useMemo } from 'preact/hooks'
import type { Column } from '../components/table/data-table.tsx'
import { FactsDialog } from '../components/dialog.tsx'
import type { FactList } from '../components/dialog.tsx'
import { FilteredTable } from '../components/table/filtered-table.tsx'
import { GatewayWarning } from '../components/gateways.tsx'
import { RefreshButton, ViewHeader } from '../components/view-header.tsx'
import { showDate, showFigure, showSeconds } from '../model/format.ts'
import { loadFleetHealth } from '../model/monitor/fleet-health.ts'
import {
  consoleUrl,
  isHeard,
  isLate,
  stateOf,
  totalsOf,
  UNKNOWN_STATE,
} from '../model/monitor/gateways.ts'
import type { WatchedGateway } from '../model/monitor/gateways.ts'
import { useResource } from '../model/resource.ts'
import { go, route } from '../model/route.ts'
import { useSession } from '../model/session.ts'

const REFRESH_MS = 2_000

type StateOf = (gateway: WatchedGateway) => ReturnType<typeof stateOf>

/** The gateways that share users and revocations with this one. */
export function GatewaysView() {
  const session = useSession()
  const resource = useResource((source) => loadFleetHealth(session, source), '', REFRESH_MS)
  useLayoutEffect(() => () => session.fleet.clearFailures(), [])
  const gateways = resource.value ?? []
  const self = gateways.find(({ isSelf }) => isSelf)
  const isCurrent = session.outage.value === undefined
  const state: StateOf = (gateway) => (isCurrent ? stateOf(gateway, self) : UNKNOWN_STATE)
  const columns = useMemo(() => columnsOf(self, state, isCurrent), [self, isCurrent])
  const opened = gateways.find((gateway) => keyOf(gateway) === route.value.parameters.get('id'))
  return (
    <>
      <ViewHeader title="Gateways" commands={['RESPCAST NODES', 'INFO server']}>
        <RefreshButton loading={resource.loading} onClick={resource.refresh} />
      </ViewHeader>
      <GatewayWarning gateways={resource.value} />
      <FilteredTable
        resource={resource}
        filterLabel="Filter by name, address, state"
        textsOf={(gateway) => [...searchable(gateway), state(gateway).text]}
        note={
          <p class="quiet" data-testid="gateway-totals">
            {self?.id === '' ? (
              <>
                This gateway does not share users or revocations with other gateways (
                <code>upstream-control</code>).
              </>
            ) : (
              gateways.length > 0 && `${totalsOf(gateways)}.`
            )}
          </p>
        }
        label="Gateways"
        columns={columns}
        rowKey={keyOf}
        initialSorting={{ key: 'number', descending: false }}
        empty="No gateways."
        onOpen={(gateway) => go('gateways', { id: keyOf(gateway) })}
      />
      {opened && (
        <FactsDialog
          title={`Gateway ${opened.name}`}
          facts={[['State', state(opened).text], ...factsOf(opened)]}
          onClose={() => go('gateways')}
        />
      )}
    </>
  )
}

function keyOf({ id }: WatchedGateway): string {
  return id === '' ? 'alone' : id
}

function searchable(gateway: WatchedGateway): readonly string[] {
  const { name, resp, http, admin, version } = gateway
  return [name, resp, http, admin, version]
}

function columnsOf(
  self: WatchedGateway | undefined,
  state: StateOf,
  isCurrent: boolean,
): readonly Column<WatchedGateway>[] {
  const ifHeard = (gateway: WatchedGateway, text: string): string =>
    isCurrent && isHeard(gateway) ? text : '–'
  const amount = (key: 'clients' | 'sessions' | 'subscriptions', title: string, width = '4.6rem') =>
    ({
      key,
      title,
      width,
      align: 'end',
      value: (gateway: WatchedGateway) => gateway[key],
      cell: (gateway: WatchedGateway) => ifHeard(gateway, showFigure(gateway[key])),
    }) as const
  return [
    { key: 'number', title: '#', width: '2rem', align: 'end', value: ({ number }) => number },
    {
      key: 'name',
      title: 'Name',
      width: 'minmax(8rem, 1.6fr)',
      narrow: true,
      value: ({ name }) => name,
      cell: (gateway) => <Name gateway={gateway} self={self} />,
    },
    { key: 'version', title: 'Version', width: '4rem', value: ({ version }) => version },
    {
      key: 'up',
      title: 'Uptime',
      width: '4.7rem',
      align: 'end',
      value: ({ startedAtMs }) => -startedAtMs,
      cell: (gateway) => ifHeard(gateway, showSeconds((Date.now() - gateway.startedAtMs) / 1000)),
    },
    { ...amount('clients', 'Clients'), narrow: true },
    amount('sessions', 'Sessions'),
    amount('subscriptions', 'Subs', '3.4rem'),
    {
      key: 'behind',
      title: 'Lag',
      width: '4.2rem',
      align: 'end',
      value: ({ behindMs }) => behindMs,
      cell: (gateway) =>
        gateway.behindMs > 0 && (
          <span class={isLate(gateway) ? 'bad' : 'quiet'}>
            {showSeconds(gateway.behindMs / 1000)}
          </span>
        ),
    },
    {
      key: 'lease',
      title: 'Lease',
      width: '4.7rem',
      align: 'end',
      value: ({ leaseMs }) => leaseMs ?? -1,
      cell: ({ leaseMs }) => (leaseMs === undefined ? '–' : showSeconds(leaseMs / 1000)),
    },
    {
      key: 'state',
      title: 'State',
      width: '6rem',
      narrow: true,
      value: (gateway) => state(gateway).text,
      cell: (gateway) => {
        const { text, rank } = state(gateway)
        return <span class={rank}>{text}</span>
      },
    },
  ]
}

function Name(props: {
  readonly gateway: WatchedGateway
  readonly self: WatchedGateway | undefined
}) {
  const { gateway, self } = props
  const { name, isSelf } = gateway
  const url = consoleUrl(gateway, self, new URL(location.href))
  return (
    <>
      {url === undefined ? (
        <b title={name}>{name}</b>
      ) : (
        <a href={url} target="_blank" rel="noreferrer" title={`The console of ${name}`}>
          {name}
        </a>
      )}
      {isSelf && <span class="quiet"> (current)</span>}
    </>
  )
}

function factsOf(gateway: WatchedGateway): FactList {
  const { behindMs, leaseMs, digests } = gateway
  return [
    ['Draining', gateway.isDraining ? 'yes' : 'no'],
    ['Number', String(gateway.number)],
    ['ID', gateway.id],
    ['Version', gateway.version],
    ['Started', showDate(gateway.startedAtMs)],
    ['RESP', gateway.resp],
    ['HTTP', gateway.http],
    ['Admin address', gateway.admin],
    ['Clients', gateway.clients.toLocaleString('en')],
    ['Token sessions', gateway.sessions.toLocaleString('en')],
    ['Channels and patterns', gateway.subscriptions.toLocaleString('en')],
    ['Last change applied', gateway.applied],
    ['Lagging for', behindMs === 0 ? '' : showSeconds(behindMs / 1000)],
    ['Lease expires in', leaseMs === undefined ? '' : showSeconds(leaseMs / 1000)],
    ['Issuer settings digest', digests.issuers],
    ['Token keys digest', digests.keys ?? ''],
    ['ACL settings digest', digests.acl],
    ['Publish hooks digest', digests.hooks],
  ]
}

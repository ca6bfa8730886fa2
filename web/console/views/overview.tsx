import { useSignal } from '@preact/signals'
import { useMemo, useState } from 'preact/hooks'
import { byteString } from '../../../shared/base/bytes.ts'
import { Chart, type ChartSpec } from '../components/chart.tsx'
import { Ranking, Tiles, type RankingRow } from '../components/figures.tsx'
import { FleetBar, useFleetResource } from '../components/fleet-bar.tsx'
import { GatewayWarning, useIsOneOfSeveral } from '../components/gateways.tsx'
import { HooksCard } from '../components/hooks.tsx'
import { ChannelLink, ConnectionLink, RevocationTarget, UserLink } from '../components/links.tsx'
import { RecordingCards, RecordingWarning } from '../components/overview/recording.tsx'
import { Problem } from '../components/problem.tsx'
import { UpstreamWarning } from '../components/upstream.tsx'
import { ViewHeader } from '../components/view-header.tsx'
import { mergeAudit } from '../model/access/audit.ts'
import type { Command } from '../model/commands.ts'
import { showBytes, showFigure, showSeconds } from '../model/format.ts'
import { readTop, WINDOW_MS, type RankedClient } from '../model/monitor/activity.ts'
import {
  capacityFinding,
  deliveryLagFinding,
  findingsOf,
  RECENT_MS,
  worstLagMs,
  type Finding,
} from '../model/monitor/findings.ts'
import { warningsOf } from '../model/monitor/gateways.ts'
import { eventsOf, rateOf, readIntervals, sum, within } from '../model/monitor/history.ts'
import { hookFindings } from '../model/monitor/hooks.ts'
import { readinessProblems, type FieldName } from '../model/monitor/info.ts'
import type { Interval } from '../model/monitor/interval.ts'
import { mergeIntervals } from '../model/monitor/merge.ts'
import { recordingProblems, recordingWarnings } from '../model/monitor/recording.ts'
import { SAMPLED_INFO } from '../model/monitor/sampler.ts'
import { readUpstream } from '../model/monitor/upstream.ts'
import { fieldsOf } from '../model/reply.ts'
import { useResource } from '../model/resource.ts'
import { linkTo } from '../model/route.ts'
import { loadServerFacts, useSession } from '../model/session.ts'

const REFRESH_MS = 3_000

type Count = 'published' | 'received' | 'delivered' | 'bytesIn' | 'bytesOut'

const rate = (count: Count) => (interval: Interval) => rateOf([interval], (each) => each[count])
const eventRate = (kind: string) => (interval: Interval) =>
  rateOf([interval], (each) => sum(eventsOf([each], kind).values()))

/** The count of incoming messages. Backends can publish straight to an upstream, which no gateway counts as `published`. */
type Incoming = 'published' | 'received'

const messagesChart = (incoming: Incoming): ChartSpec => ({
  title: 'Messages',
  unit: 'per second',
  format: showFigure,
  lines: { delivered: rate('delivered'), [incoming]: rate(incoming) },
})

const CHARTS: readonly ChartSpec[] = [
  {
    title: 'Connections',
    unit: '',
    format: showFigure,
    lines: { connected: (each) => each.clients, subscribed: (each) => each.subscribers },
  },
  {
    title: 'Denials',
    unit: 'per second',
    format: showFigure,
    lines: { logins: eventRate('login'), commands: eventRate('denied') },
  },
  {
    title: 'Network',
    unit: 'per second',
    format: showBytes,
    isBinary: true,
    lines: { out: rate('bytesOut'), in: rate('bytesIn') },
  },
  {
    title: 'Event-loop lag',
    unit: 'ms',
    format: showFigure,
    lines: { max: (each) => each.lagMs },
  },
  {
    title: 'Memory',
    unit: '',
    format: showBytes,
    isBinary: true,
    lines: { resident: (each) => each.residentBytes, used: (each) => each.usedBytes },
  },
]

const MORE: Readonly<Record<Finding['more'], readonly [text: string, address: string]>> = {
  refusals: ['View denials', linkTo('audit', { feed: 'refusals' })],
  queues: ['Connections', linkTo('connections', { sort: 'queue' })],
  configuration: ['Configuration', linkTo('configuration')],
  health: ['Health', linkTo('health')],
}

/** Intervals of the history; undefined while they are not known. */
interface OfHistory {
  readonly intervals: readonly Interval[] | undefined
}

/** Current trouble first, then the load of the last 15 minutes and its sources. */
export function OverviewView() {
  const session = useSession()
  const [lastMinute, setLastMinute] = useState<readonly Interval[]>()
  const { value: all, error } = useFleetResource(
    async (source) => {
      const ask = (command: Command) => session.fleet.ask(command, source)
      // The findings need a fifteenth of the history: on a slow link they do not wait for the rest.
      if (source === 'user' && session.history.isEmpty) {
        const answers = await ask(['RESPCAST', 'HISTORY', 'LAST', String(RECENT_MS)])
        setLastMinute(mergeIntervals(answers.map(({ reply }) => readIntervals(reply))))
      }
      const loaded = await session.history.load(ask, performance.now())
      setLastMinute(undefined)
      return loaded.length > 0 ? loaded : undefined
    },
    '',
    WINDOW_MS,
  )
  const intervals = all ?? lastMinute
  const incoming = useIsOneOfSeveral() ? 'received' : 'published'
  const events = (kinds: readonly string[]) => ({
    columns: ['Cause', '1 min', '15 min'],
    rows: all && eventRows(all, kinds),
    empty: 'None in the last 15 minutes.',
    error: all ? undefined : error,
  })
  return (
    <>
      <ViewHeader
        title="Overview"
        commands={[
          'RESPCAST HISTORY',
          'RESPCAST TOP',
          'RESPCAST AUDIT',
          'RESPCAST NODES',
          'PING',
          SAMPLED_INFO.join(' '),
        ]}
      >
        <ProcessFacts />
      </ViewHeader>
      <Problem
        error={error ?? (session.outage.value ? undefined : session.sampler.failure.value)}
      />
      <FleetBar />
      <Attention intervals={error === undefined && !session.outage.value ? intervals : undefined} />
      <Headlines intervals={intervals} incoming={incoming} isComplete={all !== undefined} />
      <RecordingCards />
      <HooksCard />
      {intervals?.length ? <Charts intervals={intervals} incoming={incoming} /> : null}
      {(intervals !== undefined || error !== undefined) && (
        <div class="panels halves">
          <Busiest />
          <Ranking title="Rejections" {...events(['login', 'denied', 'rejected'])} />
          <Ranking title="Closed connections" {...events(['closed'])} />
          <LatestRevocations />
        </div>
      )}
    </>
  )
}

function ProcessFacts() {
  const { sampler, outage } = useSession()
  const readings = sampler.readings.value
  const [first] = readings
  if (first === undefined || outage.value) return null
  const versions = new Set(readings.map(({ fields }) => `v${fields.get('respcast_version')}`))
  const cpu = readings.flatMap(({ cpuPercent }) => cpuPercent ?? [])
  return (
    <p class="row" data-testid="process">
      <span class="badge">{[...versions].join(', ')}</span>
      {readings.length === 1 && (
        <span class="badge">up {showSeconds(Number(first.fields.get('uptime_in_seconds')))}</span>
      )}
      <span class="badge">
        CPU {showFigure(cpu.length > 0 ? Math.max(...cpu) : undefined)} %
        {readings.length > 1 && ' on the busiest gateway'}
      </span>
    </p>
  )
}

function Attention({ intervals }: OfHistory) {
  const session = useSession()
  const readings = session.sampler.readings.value
  const upstreamProblems = readings.flatMap(({ fields }) => readUpstream(fields)?.problems ?? [])
  const isOneOfSeveral = useIsOneOfSeveral()
  const { value: gateways = [] } = useResource(
    async (source) => (isOneOfSeveral ? session.loadGateways(source) : []),
    String(isOneOfSeveral),
    REFRESH_MS,
  )
  const { value: facts } = useResource(loadServerFacts, '', REFRESH_MS)
  const recording = recordingWarnings(readings)
  const warned = [
    ...upstreamProblems,
    ...readings.flatMap(({ fields }) => recordingProblems(fields)),
  ]
  // Over HTTP, this gateway also reports to a user without INFO, and while the WebSocket is down.
  const reports =
    readings.length === 0 || session.sampler.failure.value !== undefined
      ? [{ name: '', problems: facts?.problems ?? [] }]
      : readings.map(({ gateway, fields }) => ({
          name: gateway.name,
          problems: readinessProblems(fields),
        }))
  const findings = [
    ...reports
      .flatMap(({ name, problems }) =>
        problems
          .filter((problem) => !warned.includes(problem))
          .map((problem) => (name ? `${name}: ${problem}` : problem)),
      )
      .map((detail): Finding => ({ rank: 'bad', title: 'Not ready', detail, more: 'health' })),
    ...hookFindings(readings),
    ...findingsOf(intervals ?? []),
    ...readings.flatMap(deliveryLagFinding),
    ...readings.flatMap(capacityFinding),
  ]
  const warnings = [
    warningsOf(gateways),
    upstreamProblems,
    recording,
    session.fleet.failures.value,
  ].flat()
  const isWell = findings.length + warnings.length === 0
  return (
    <>
      <UpstreamWarning readings={readings} />
      <RecordingWarning warnings={recording} />
      <GatewayWarning gateways={gateways} isElsewhere />
      {isWell && intervals && facts && (
        <p class="card finding" data-rank="good" data-testid="findings">
          <b>No issues detected</b>
          <span class="quiet">
            No denials, dropped messages or event-loop stalls in the last minute.
          </span>
        </p>
      )}
      {findings.length > 0 && (
        <section class="card" data-testid="findings">
          <h2>
            Needs attention <span class="quiet">in the last minute</span>
          </h2>
          <ul>
            {findings.map(({ rank, title, detail, more }, at) => (
              <li key={at} class="finding" data-rank={rank}>
                <b>{title}</b> <span class="quiet">{detail}</span>{' '}
                <a href={MORE[more][1]}>{MORE[more][0]}</a>
              </li>
            ))}
          </ul>
        </section>
      )}
    </>
  )
}

function Headlines(
  props: OfHistory & { readonly incoming: Incoming; readonly isComplete: boolean },
) {
  const { intervals = [], incoming, isComplete } = props
  const { sampler } = useSession()
  const now = intervals.at(-1)
  const info = (name: FieldName): string => showFigure(sampler.total(name))
  const perSecond = (count: Count): string =>
    `${showFigure(now && rateOf(intervals.slice(-2), (each) => each[count]))}/s`
  const summed = sampler.readings.value.length > 1 ? ', all gateways summed' : ''
  const traffic = (title: string, count: Count) =>
    [
      title,
      perSecond(count),
      `${showFigure(isComplete ? Math.round(sum(intervals.map((each) => each[count]))) : undefined)} in 15 min`,
    ] as const
  return (
    <Tiles
      tiles={[
        incoming === 'published'
          ? traffic('Published', 'published')
          : [
              'From upstream',
              perSecond('received'),
              `${perSecond('published')} published via gateways`,
            ],
        traffic('Delivered', 'delivered'),
        ['Connections', info('connected_clients'), `${info('pubsub_clients')} subscribed`],
        ['Channels', info('pubsub_channels'), `${info('pubsub_patterns')} patterns${summed}`],
        [
          'Event-loop lag',
          `${showFigure(now && worstLagMs(intervals.slice(-2)))} ms`,
          `PING ${showFigure(sampler.pingMs.value)} ms`,
        ],
        [
          'Memory',
          now ? showBytes(now.residentBytes) : '–',
          `${now ? showBytes(now.usedBytes) : '–'} used`,
        ],
      ]}
    />
  )
}

function Charts(props: { readonly intervals: readonly Interval[]; readonly incoming: Incoming }) {
  const { intervals, incoming } = props
  const cursor = useSignal<number | undefined>(undefined)
  // The open interval may be too short for a steady rate.
  const drawn = intervals.length > 1 ? intervals.slice(0, -1) : intervals
  return useMemo(() => {
    const startedAtMs = Date.now() - (intervals.at(-1)?.endMs ?? 0)
    return (
      <div class="panels">
        {[messagesChart(incoming), ...CHARTS].map((spec) => (
          <Chart
            key={spec.title}
            spec={spec}
            intervals={drawn}
            startedAtMs={startedAtMs}
            cursor={cursor}
          />
        ))}
      </div>
    )
  }, [drawn.at(-1), incoming])
}

function eventRows(intervals: readonly Interval[], kinds: readonly string[]): RankingRow[] {
  return kinds.flatMap((kind) => {
    const recent = eventsOf(within(intervals, RECENT_MS), kind)
    return [...eventsOf(intervals, kind)].map(([reason, count]) => ({
      key: `${kind} ${reason}`,
      name: (
        <>
          {kinds.length > 1 && <span class="badge">{kind}</span>} {reason}
        </>
      ),
      figures: [showFigure(recent.get(reason) ?? 0), showFigure(count)],
      weight: count,
    }))
  })
}

function Busiest() {
  const session = useSession()
  const { value: top, error } = useFleetResource(
    async (source) => {
      const answers = await session.fleet.ask(['RESPCAST', 'TOP'], source)
      return readTop(answers.map(({ reply }) => reply))
    },
    '',
    WINDOW_MS,
  )
  const clientRow = ({ id, user }: RankedClient, ...bytes: number[]): RankingRow => ({
    key: id,
    name: (
      <>
        <ConnectionLink id={id} /> <UserLink user={user} />
      </>
    ),
    figures: bytes.map(showBytes),
    weight: sum(bytes),
  })
  return (
    <>
      <Ranking
        title="Busiest channels"
        note={top?.isSampled ? 'per second, sampled' : 'per second'}
        columns={['Channel', 'Messages', 'Deliveries']}
        rows={top?.channels.map(({ kind, name, messages, deliveries }) => ({
          key: `${kind} ${byteString(name)}`,
          name: (
            <>
              <ChannelLink name={name} kind={kind} />{' '}
              {kind !== 'channel' && <span class="badge">{kind}</span>}
            </>
          ),
          figures: [showFigure(messages), showFigure(deliveries)],
          weight: deliveries,
        }))}
        empty="No messages are being delivered."
        error={error}
      />
      <Ranking
        title="Busiest clients"
        note="per second"
        columns={['Client', 'In', 'Out']}
        rows={top?.clients.map((each) => clientRow(each, each.bytesIn, each.bytesOut))}
        empty="No traffic."
        error={error}
      />
      <Ranking
        title="Slow consumers"
        columns={['Client', 'Queue']}
        rows={top?.slow.map((each) => clientRow(each, each.queuedBytes))}
        empty="No slow consumers."
        error={error}
      />
    </>
  )
}

function LatestRevocations() {
  const session = useSession()
  const { value, error } = useFleetResource(
    async (source) =>
      mergeAudit(await session.fleet.ask(['RESPCAST', 'AUDIT', 'COUNT', '6'], source))
        .slice(0, 6)
        .map(({ record, hit }) => ({ text: fieldsOf(record), hit })),
    '',
    REFRESH_MS,
  )
  return (
    <Ranking
      title="Latest revocations"
      columns={['Target', 'Affected', 'Age']}
      rows={value?.map(({ text, hit }) => ({
        key: `${text('at')} ${text('id')} ${text('action')}`,
        name: (
          <>
            {text('action') !== 'revoke' && `${text('action')} `}
            <RevocationTarget
              kind={text('kind').toUpperCase()}
              target={text('target')}
              options={text('options').replace(/BEFORE \d+/, '')}
            />
          </>
        ),
        figures: [showFigure(hit), showSeconds((Date.now() - Number(text('at'))) / 1000)],
      }))}
      empty="No revocations yet."
      error={error}
    />
  )
}

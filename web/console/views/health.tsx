import { FleetBar, useFleetResource } from '../components/fleet-bar.tsx'
import { HooksCard } from '../components/hooks.tsx'
import { Problem } from '../components/problem.tsx'
import { UpstreamCard } from '../components/upstream-card.tsx'
import { RefreshButton, ViewHeader } from '../components/view-header.tsx'
import { showSeconds } from '../model/format.ts'
import { fetchJson } from '../model/http.ts'
import { loadFleetHealth } from '../model/monitor/fleet-health.ts'
import type { WatchedGateway } from '../model/monitor/gateways.ts'
import { infoFields, parseInfo, readinessProblems } from '../model/monitor/info.ts'
import type { Fields, InfoSection } from '../model/monitor/info.ts'
import { textOf } from '../model/reply.ts'
import { useResource } from '../model/resource.ts'
import { useSession } from '../model/session.ts'
import { readUpstream } from '../model/monitor/upstream.ts'
import { Facts } from '../components/dialog.tsx'

const REFRESH_MS = 5_000

/** Fields of INFO that are shown first. */
const HIGHLIGHTS = [
  ['respcast_version', 'Respcast'],
  ['redis_version', 'reported Redis version'],
  ['uptime_in_seconds', 'uptime'],
  ['used_memory_human', 'used memory'],
  ['used_memory_rss_human', 'resident memory'],
  ['process_id', 'process ID'],
] as const

/** Sections that are open at first. */
const OPEN = new Set(['Stats', 'Errorstats'])

/** The readiness of every gateway, and all of INFO for one. */
export function HealthView() {
  const session = useSession()
  const { fleet } = session
  const number = fleet.isOn.value ? fleet.chosen.value : 0
  const shown = fleet.gateways.value.find((each) =>
    number === 0 ? each.isSelf : each.number === number,
  )
  const isHere = !fleet.isOn.value || shown?.isSelf !== false
  // `/readyz` also works for a user without INFO, and while the WebSocket is down.
  const readyz = useResource(loadReadiness, '', REFRESH_MS)
  const all = useFleetResource(
    async (source) => (fleet.isOn.peek() ? loadFleetHealth(session, source) : undefined),
    '',
    REFRESH_MS,
  )
  const info = useFleetResource(
    async (source) => {
      const command = ['INFO', 'everything'] as const
      const reply = isHere
        ? await session.send(command, source)
        : (await fleet.ask(command, source))[0]?.reply
      return parseInfo(textOf(reply))
    },
    '',
    REFRESH_MS,
  )
  const isCurrent = session.outage.value === undefined
  const fields = infoFields((isCurrent && info.value) || [])
  const upstream = readUpstream(fields)
  const reported = readinessOf(fields)
  // Under `/admin`, only INFO has the reasons.
  const hasReasons = !info.error && reported?.ready === false && readyz.value?.ready === false
  const readiness = isHere && !hasReasons ? readyz.value : reported
  const refresh = (): void => {
    for (const resource of [readyz, all, info]) resource.refresh()
  }
  return (
    <>
      <ViewHeader title="Health" commands={['INFO everything', 'GET /readyz']}>
        <RefreshButton loading={info.loading} onClick={refresh} />
      </ViewHeader>
      <FleetBar />
      <Problem error={info.error ?? all.error ?? readyz.error} />
      {isCurrent && all.value && <GatewayList gateways={all.value} />}
      <HooksCard />
      {fleet.isOn.value && shown && (
        <h2 class="section" data-testid="health-of">
          Details of {shown.name}{' '}
          {number === 0 && <span class="quiet small">Use the filter to see another gateway.</span>}
        </h2>
      )}
      <section class="card" data-testid="readiness">
        {readiness && (
          <h2 class={readiness.ready ? 'good' : 'bad'}>
            {readiness.ready ? 'Ready' : 'Not ready'}
          </h2>
        )}
        {!readiness && (
          <p class="quiet">{(isHere ? readyz : info).loading ? 'Loading ...' : 'No response.'}</p>
        )}
        <ul>
          {readiness?.problems.map((problem) => (
            <li key={problem} class="bad">
              {problem}
            </li>
          ))}
        </ul>
        <Facts
          facts={HIGHLIGHTS.filter(([name]) => fields.has(name)).map(([name, title]) => [
            title,
            highlight(name, fields.get(name) ?? ''),
          ])}
        />
      </section>
      {upstream && <UpstreamCard upstream={upstream} />}
      <div class="sections">
        {info.value?.map((section) => (
          <Section key={section.title} section={section} />
        ))}
      </div>
    </>
  )
}

function GatewayList({ gateways }: { readonly gateways: readonly WatchedGateway[] }) {
  return (
    <section class="card" aria-label="All gateways">
      <h2>All gateways</h2>
      <ul>
        {gateways.map((gateway) => (
          <li
            key={gateway.id}
            class="finding"
            data-rank={gateway.problems?.length === 0 ? 'good' : 'bad'}
            data-testid="gateway-health"
          >
            <b>
              {gateway.number}: {gateway.name}
              {gateway.isSelf && ' (current)'}
            </b>{' '}
            <span class={gateway.problems?.length === 0 ? 'quiet' : 'bad'}>
              {summaryOf(gateway)}
            </span>
          </li>
        ))}
      </ul>
    </section>
  )
}

function summaryOf({ isSilent, problems }: WatchedGateway): string {
  if (problems === undefined) return isSilent ? 'No response' : 'Unknown'
  return problems.length === 0 ? 'Ready' : `Not ready: ${problems.join('; ')}`
}

function Section({ section }: { readonly section: InfoSection }) {
  if (section.fields.length === 0) return null
  return (
    <details class="card" open={OPEN.has(section.title)}>
      <summary>
        <h2>{section.title}</h2> <span class="quiet">{section.fields.length}</span>
      </summary>
      <Facts facts={section.fields} empty="–" />
    </details>
  )
}

function highlight(name: string, value: string): string {
  return name === 'uptime_in_seconds' ? showSeconds(Number(value)) : value
}

/** Answer of `/readyz`. */
interface Readiness {
  readonly ready: boolean
  /** Reasons why it is not ready, one sentence each. */
  readonly problems: readonly string[]
}

function readinessOf(fields: Fields): Readiness | undefined {
  const ready = fields.get('respcast_ready')
  return ready === undefined
    ? undefined
    : { ready: ready === '1', problems: readinessProblems(fields) }
}

/**
 * Asks the admin listener whether the server is ready, as an orchestrator does.
 *
 * @throws {ActionError} If there is no readable answer.
 */
async function loadReadiness(): Promise<Readiness> {
  const { isOk, body } = await fetchJson('./readyz')
  const problems =
    typeof body === 'object' && body !== null && 'problems' in body && Array.isArray(body.problems)
      ? body.problems.map(String)
      : []
  return { ready: isOk, problems }
}

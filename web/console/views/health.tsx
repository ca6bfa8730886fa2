import { FleetBar, useFleetResource } from '../components/fleet-bar.tsx'
import { HooksCard } from '../components/hooks.tsx'
import { Problem } from '../components/problem.tsx'
import { UpstreamCard } from '../components/upstream-card.tsx'
import { RefreshButton, ViewHeader } from '../components/view-header.tsx'
import type { CommandSource } from '../model/command-log.ts'
import { showSeconds } from '../model/format.ts'
import type { Gateway } from '../model/monitor/gateways.ts'
import { infoFields, parseInfo, readinessProblems } from '../model/monitor/info.ts'
import type { Fields, InfoSection } from '../model/monitor/info.ts'
import { textOf } from '../model/reply.ts'
import { useResource } from '../model/resource.ts'
import { useSession, type Session } from '../model/session.ts'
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
    async (source) => (fleet.isOn.peek() ? loadGatewayHealth(session, source) : undefined),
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
  const fields = infoFields(info.value ?? [])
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
      {all.value && <GatewayList gateways={all.value} />}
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
        {!isHere && !readiness && (
          <p class="quiet">{info.loading ? 'Loading ...' : 'No response.'}</p>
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

interface GatewayHealth {
  readonly gateway: Gateway
  /** Undefined if it did not respond. */
  readonly readiness: Readiness | undefined
}

async function loadGatewayHealth(
  session: Session,
  source: CommandSource,
): Promise<readonly GatewayHealth[]> {
  const [gateways, answers] = await Promise.all([
    session.loadGateways(source),
    session.fleet.askAll(['INFO', 'server'], source),
  ])
  return gateways.map((gateway) => {
    const reply = answers.find((answer) => answer.gateway.id === gateway.id)?.reply
    return { gateway, readiness: readinessOf(infoFields(parseInfo(textOf(reply)))) }
  })
}

function GatewayList({ gateways }: { readonly gateways: readonly GatewayHealth[] }) {
  return (
    <section class="card" aria-label="All gateways">
      <h2>All gateways</h2>
      <ul>
        {gateways.map(({ gateway, readiness }) => (
          <li
            key={gateway.id}
            class="finding"
            data-rank={readiness?.ready ? 'good' : 'bad'}
            data-testid="gateway-health"
          >
            <b>
              {gateway.number}: {gateway.name}
              {gateway.isSelf && ' (current)'}
            </b>{' '}
            <span class={readiness?.ready ? 'quiet' : 'bad'}>{summaryOf(readiness)}</span>
          </li>
        ))}
      </ul>
    </section>
  )
}

function summaryOf(readiness: Readiness | undefined): string {
  if (readiness === undefined) return 'No response'
  return readiness.ready ? 'Ready' : `Not ready: ${readiness.problems.join('; ')}`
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
 * @throws {Error} If there is no readable answer.
 */
async function loadReadiness(): Promise<Readiness> {
  const response = await fetch('./readyz', { cache: 'no-store' })
  const body: unknown = await response.json()
  const problems =
    typeof body === 'object' && body !== null && 'problems' in body && Array.isArray(body.problems)
      ? body.problems.map(String)
      : []
  return { ready: response.ok, problems }
}

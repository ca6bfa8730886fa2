import { SCHEMA_SQL } from '../../../server/net/outbox/schema.ts'
import { openReader, type Reader } from '../../support/outbox/reader.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { Node } from '../../support/topologies/node.ts'
import {
  databaseUrl,
  Postgres,
  queryOnce,
  startPgBouncer,
} from '../../support/topologies/postgres.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'
import type { Arrival } from './checker.ts'

export const CHANNEL = 'room:1'

/** `pgbouncer` is two gateways as well. */
export const TOPOLOGIES = ['standalone', 'gateways', 'pgbouncer'] as const

export const arrivalOf = (payload: string): Arrival => ({
  ...JSON.parse(payload),
  atMs: performance.now(),
})

/** The servers of a run. A proxy keeps the relays from publishing while the observer is not subscribed. */
export class Stage {
  readonly observed: Arrival[] = []
  readonly intruded: Arrival[] = []
  readonly relays: GatewayProcess[] = []
  postgres: Postgres
  upstream: Node | undefined
  /** In front of the upstream, or without one in front of the database. */
  gate: TcpProxy
  /** For the application. */
  url: string
  onArrival: (arrival: Arrival) => void = () => {}
  #observer: Reader | undefined
  readonly #started: { stop(): Promise<void> }[] = []

  async start(topology: (typeof TOPOLOGIES)[number], dist?: string): Promise<void> {
    this.postgres = this.#keep(await Postgres.start())
    const { port } =
      topology === 'pgbouncer'
        ? this.#keep(await startPgBouncer(this.postgres.port))
        : this.postgres
    this.url = databaseUrl(port)
    await this.query(SCHEMA_SQL)
    this.upstream = topology === 'standalone' ? undefined : this.#keep(await Node.start())
    this.gate = this.#keep(await TcpProxy.start(this.upstream?.port ?? port))
    for (let at = 0; at < (this.upstream ? 2 : 1); at++) {
      const url = `${this.upstream ? this.url : databaseUrl(this.gate.port)}?application_name=relay${at}`
      const directives = ['--upstream-lease', '3', '--upstream-rejoin-wait', '2']
      const upstream = this.upstream && `redis://127.0.0.1:${this.gate.port}`
      this.relays.push(
        this.#keep(await GatewayProcess.start({ dist, upstream, directives, outbox: url })),
      )
    }
    await this.observe()
    await waitUntil('the relays own the outbox', async () => {
      const [{ keys }] = await this.query('select keys from respcast.state')
      return keys.length > 0
    })
    await this.#startIntruder(dist)
  }

  /** Subscribes the observer again. */
  async observe(): Promise<void> {
    this.#observer?.close()
    this.#observer = await openReader(this.upstream ?? this.relays[0], CHANNEL, (payload) => {
      this.observed.push(arrivalOf(payload))
      this.onArrival(this.observed.at(-1))
    })
  }

  /** Runs SQL past the pooler. */
  query(sql: string, values?: unknown[]) {
    return queryOnce(databaseUrl(this.postgres.port), sql, values)
  }

  /** The relay that is within a batch. */
  async holder(): Promise<GatewayProcess | undefined> {
    const [row] = await this.query(
      "select application_name from pg_stat_activity where backend_xid is not null and application_name like 'relay%'",
    )
    return row && this.relays[row.application_name.at(-1)]
  }

  async stop(): Promise<void> {
    this.#observer?.close()
    for (const each of this.#started.toReversed()) await each.stop()
  }

  /** A developer's server with the production database, and another secret. */
  async #startIntruder(dist?: string): Promise<void> {
    const env = { RESPCAST_CONF_JWT_SECRET: 'the secret of a laptop, with more than 32 bytes' }
    const intruder = this.#keep(await GatewayProcess.start({ dist, env, outbox: this.url }))
    await openReader(intruder, CHANNEL, (payload) => this.intruded.push(arrivalOf(payload)))
  }

  #keep<Started extends { stop(): Promise<void> }>(started: Started): Started {
    this.#started.push(started)
    return started
  }
}

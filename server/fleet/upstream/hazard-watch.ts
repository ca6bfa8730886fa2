import { isError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Timer } from '../../foundation/base/clock.ts'
import type { Connection, LinkHost } from './connection.ts'
import { hazardsOf, type Hazard, type NodeState, type Tenant } from './hazards.ts'
import { RESERVED_PREFIX } from './names.ts'
import { fieldsOf, infoFields, isDenied, isUnavailable, itemsOf, textOf } from './replies.ts'
import { replyOf } from './reply-queue.ts'

/** By then the gateway has opened its other connections. */
const FIRST_MS = 2_000
const POLL_MS = 15_000

/** Listing more channels would block the node. */
const MOST_CHANNELS = 10_000
/** Redis' default. */
const DATABASES = 16

/** Every gateway subscribes to its namespace's channel with this ending. */
const CONTROL_SUFFIX = '}:ctl'

/** Polls one node for hazards, and logs each when it begins and ends. It does without any command that the node lacks or denies. */
export class HazardWatch {
  onInfo: ((info: NodeState['info']) => void) | undefined
  readonly #host: Pick<LinkHost, 'clock' | 'log'>
  readonly #connection: Connection
  readonly #tenant: Tenant
  readonly #isCluster: boolean
  /** Not sent again on this connection, which keeps the node's ACL LOG quiet. */
  readonly #rejected = new Set<string>()
  #state: NodeState | undefined
  #hazards: readonly Hazard[] = []
  #timer: Timer | undefined

  constructor(host: LinkHost, connection: Connection, tenant: Tenant, isCluster: boolean) {
    this.#host = host
    this.#connection = connection
    this.#tenant = tenant
    this.#isCluster = isCluster
  }

  /** Call when the connection is up. */
  start(): void {
    this.#rejected.clear()
    this.#state = undefined
    this.#pollAfter(FIRST_MS)
  }

  stop(): void {
    this.#timer?.cancel()
  }

  /** Asks the node now. @returns None while it is disconnected, which is reported as a problem. */
  async check(): Promise<readonly Hazard[]> {
    await this.#read(undefined)
    return this.#connection.isUp ? this.#hazards : []
  }

  /** Reads only INFO, for {@link onInfo}. @returns Undefined if the node did not answer. */
  async readInfo(): Promise<NodeState['info'] | undefined> {
    const info = infoFields(await this.#ask('INFO'))
    if (info.size === 0 && !this.#rejected.has('INFO')) return undefined
    this.onInfo?.(info)
    return info
  }

  #pollAfter(waitMs: number): void {
    this.#timer = this.#host.clock.after(waitMs, () => {
      this.#pollAfter(POLL_MS)
      void this.#read(this.#state)
    })
  }

  /** @param last Spares an idle node all commands but INFO. */
  async #read(last: NodeState | undefined): Promise<void> {
    const info = await this.readInfo()
    if (info === undefined) return
    const channels = this.#isCluster ? 'pubsubshard_channels' : 'pubsub_channels'
    const isSame = (field: string): boolean =>
      info.has(field) && info.get(field) === last?.info.get(field)
    const gateways =
      last && isSame(channels) && isSame('total_connections_received')
        ? last.gateways
        : await this.#readGateways(Number(info.get(channels)))
    const save = last ? last.save : fieldsOf(await this.#ask('CONFIG', 'GET', 'save')).get('save')
    if (!this.#connection.isUp) return
    this.#state = { info, save, gateways }
    this.#report(hazardsOf(this.#connection.state.address, this.#state, this.#tenant))
  }

  async #readGateways(channelCount: number): Promise<Map<string, number>> {
    const shard = this.#isCluster ? 'SHARD' : ''
    const channelOf = (namespace: string): string => RESERVED_PREFIX + namespace + CONTROL_SUFFIX
    const names =
      channelCount <= MOST_CHANNELS
        ? itemsOf(await this.#ask('PUBSUB', `${shard}CHANNELS`, channelOf('*'))).map(textOf)
        : this.#likelyNamespaces().map(channelOf)
    const counts = itemsOf(await this.#ask('PUBSUB', `${shard}NUMSUB`, ...names))
    const gateways = new Map<string, number>()
    for (const [at, name] of names.entries()) {
      const count = Number(textOf(counts[at * 2 + 1]))
      if (count > 0) gateways.set(name.slice(RESERVED_PREFIX.length, -CONTROL_SUFFIX.length), count)
    }
    return gateways
  }

  #likelyNamespaces(): string[] {
    const { namespace } = this.#tenant
    const inEachDatabase = ['default', namespace.replace(/\/\d+$/, '')].flatMap((name) =>
      Array.from({ length: DATABASES }, (_, at) => (at === 0 ? name : `${name}/${at}`)),
    )
    return [...new Set([namespace, ...inEachDatabase, ...(this.#state?.gateways.keys() ?? [])])]
  }

  #report(hazards: readonly Hazard[]): void {
    const { log } = this.#host
    for (const { code, level, cause, remedy } of without(hazards, this.#hazards))
      log[level]({ check: code }, `${cause}. ${remedy}`)
    for (const { code } of without(this.#hazards, hazards))
      log.info({ check: code, node: this.#connection.state.address }, 'upstream check passes again')
    this.#hazards = hazards
  }

  /** @returns Null if there is no reply. */
  async #ask(command: string, ...args: readonly string[]): Promise<RespValue> {
    if (this.#rejected.has(command)) return null
    const value =
      (await replyOf((reply) => this.#connection.ask(reply, [command, ...args]))) ?? null
    if (isError(value) && (isDenied(value.message) || isUnavailable(value.message)))
      this.#rejected.add(command)
    return value
  }
}

function without(hazards: readonly Hazard[], others: readonly Hazard[]): Hazard[] {
  return hazards.filter(({ code }) => others.every((other) => other.code !== code))
}

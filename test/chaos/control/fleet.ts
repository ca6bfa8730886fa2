import { setTimeout as wait } from 'node:timers/promises'
import type { Dice } from '../../support/model/dice.ts'
import { LATE_MS } from '../checker/binding.ts'
import type { ColdStart, OrderKind, OrderOutcome, Start } from '../checker/control-history.ts'
import type { Recorder } from '../checker/recorder.ts'
import type { GatewayProcess } from '../../support/topologies/gateway.ts'
import type { Stage } from '../stage.ts'
import { editAclFile, type UserEdit } from './acl-file.ts'
import { keeper } from './keys.ts'
import { Operator } from './operator.ts'
import type { Orders } from './orders.ts'
import type { Prober } from './prober.ts'

/** A scripted command is repeated so often, at this interval in ms, until it is acknowledged. */
const MOST_TRIES = 60
const RETRY_MS = 250

/** Longest delay between the starts of gateways that return together, in ms. */
const STAGGER_MS = 1_500

type Disk = Pick<Start, 'stored' | 'knowsPeers'>

/** The steps of scripted faults. It records which disk has which changes, so that the checker knows what a gateway cannot know. */
export class Fleet {
  readonly coldStarts: ColdStart[] = []
  readonly dice: Dice
  /** The indexes of all gateways. */
  readonly all: readonly number[]
  readonly #stage: Stage
  readonly #recorder: Recorder
  readonly #orders: Orders
  readonly #prober: Prober
  readonly #disks = new Map<number, Disk>()
  /** File edits that take effect at the next start of a gateway. */
  readonly #edits = new Map<number, readonly UserEdit[]>()
  /** Set until the gateways have restored the emptied upstream. */
  #coldStart: ColdStart | undefined
  #names = 0

  constructor(stage: Stage, recorder: Recorder, orders: Orders, prober: Prober, dice: Dice) {
    this.#stage = stage
    this.#recorder = recorder
    this.#orders = orders
    this.#prober = prober
    this.dice = dice
    this.all = [...stage.gateways.keys()]
  }

  /** A name that has not been used in this run. */
  unique(prefix: string): string {
    return `${prefix}${++this.#names}`
  }

  /** Sends commands to a gateway, each until it is acknowledged. Later probes check their effect. */
  async command(at: number, ...kinds: readonly OrderKind[]): Promise<void> {
    for (const kind of kinds) {
      this.#prober.watch(kind)
      await this.#repeat(at, kind, ({ state }) => state !== 'open' && state !== 'none')
    }
  }

  /** Edits the ACL files of running or stopped gateways. */
  async editFiles(indexes: readonly number[], edits: readonly UserEdit[]): Promise<void> {
    await this.#orders.pause()
    for (const at of indexes) {
      const gateway = this.#gateway(at)
      // The reply to a role edit waits for acl-autosave. Without it, the file could be rewritten between our read and write.
      if (gateway.isAlive) await this.#barrier(at)
      editAclFile(gateway.aclPath, edits)
      this.#edits.set(at, edits)
    }
    this.#orders.resume()
    for (const edit of edits) this.#prober.watch(edit)
  }

  /** Stops gateways with SIGKILL or SIGTERM, while random orders continue. */
  async stop(indexes: readonly number[]): Promise<void> {
    await Promise.all(
      indexes.map((at) => this.#gateway(at).kill(this.dice.oneIn(3) ? 'SIGTERM' : 'SIGKILL')),
    )
  }

  /** Stops gateways after every acknowledged change has reached their disks, so that no loss of it is excusable. */
  async stopSynced(indexes: readonly number[]): Promise<void> {
    await this.#sync()
    await this.stop(indexes)
    this.#orders.resume()
  }

  wipeDisk(at: number): void {
    this.#gateway(at).wipeDisk()
    this.#disks.set(at, { stored: undefined, knowsPeers: false })
  }

  /** Takes effect at the gateway's next start, and lasts until it is changed. */
  skewClock(at: number, skewMs: number): void {
    this.#gateway(at).clockSkewMs = skewMs
  }

  /** Stops all gateways and empties the upstream, by a restart or by FLUSHALL. */
  async stopAllAndEmptyUpstream(): Promise<void> {
    await this.stopSynced(this.#running())
    const node = await keeper(this.#stage)
    if (this.dice.oneIn(2) && this.#stage.upstream.kind === 'standalone') {
      await node.kill()
      await node.start()
    } else await node.ask('FLUSHALL')
    this.#orders.growNewRole()
    this.#coldStart = { emptiedMs: Date.now(), starts: [] }
    this.coldStarts.push(this.#coldStart)
  }

  /** Starts a gateway, waits until it is ready, and probes it at once. */
  async start(at: number): Promise<void> {
    const place = `g${at}`
    const disk = this.#disks.get(at) ?? { stored: undefined, knowsPeers: true }
    const start = { place, startedMs: Date.now(), readyMs: Number.POSITIVE_INFINITY, ...disk }
    this.#coldStart?.starts.push(start)
    const edits = (this.#edits.get(at) ?? []).map((edit) => this.#orders.record(place, edit))
    this.#edits.delete(at)
    await this.#gateway(at).start()
    start.readyMs = Date.now()
    // A ready gateway has committed its file edits. The others do not confirm them.
    const missing = this.all.filter((other) => other !== at).map((other) => `g${other}`)
    for (const edit of edits) {
      edit.answered = this.#recorder.moment()
      edit.outcome = { state: 'partly', missing, fencedInMs: 0 }
    }
    await this.#prober.probeRecent([at])
  }

  /** Starts gateways in this order, without waiting for one to be ready before the next. */
  async startTogether(indexes: readonly number[]): Promise<void> {
    let delayMs = 0
    await Promise.all(
      indexes.map((at) => {
        const started = wait(delayMs).then(() => this.start(at))
        delayMs += this.dice.below(STAGGER_MS)
        return started
      }),
    )
  }

  /** Waits until every change so far must be in effect everywhere, and probes all running gateways. */
  async verify(): Promise<void> {
    await this.#sync()
    this.#orders.resume()
    await wait(LATE_MS + 100)
    await this.#prober.probeRecent(this.#running())
  }

  /** Pauses random orders, and waits until the running gateways have stored each other's changes. */
  async #sync(): Promise<void> {
    await this.#orders.pause()
    const running = this.#running()
    const toMs = Date.now()
    for (const at of running) await this.#barrier(at)
    const isWhole = running.length === this.all.length
    if (isWhole) this.#coldStart = undefined
    const fromMs = this.#coldStart?.emptiedMs ?? 0
    for (const at of running) {
      const knowsPeers = running.length > 1 || this.#disks.get(at)?.knowsPeers !== false
      this.#disks.set(at, { stored: { fromMs, toMs }, knowsPeers })
    }
  }

  /** Edits a role that no session has. Once a gateway confirms the edit, all earlier entries are on its disk. */
  #barrier(at: number): Promise<void> {
    const edit = { type: 'role', role: 'barrier', channels: [this.unique('barrier')] } as const
    return this.#repeat(at, edit, ({ state }) => state === 'everywhere')
  }

  /** @throws Error The command never has the wanted outcome. */
  async #repeat(
    at: number,
    kind: OrderKind,
    isDone: (outcome: OrderOutcome) => boolean,
  ): Promise<void> {
    const operator = await Operator.connect(this.#gateway(at).port)
    try {
      for (let tries = 1; ; tries++) {
        const outcome = await this.#orders.order(operator, `g${at}`, kind)
        if (isDone(outcome)) return
        if (tries === MOST_TRIES)
          throw new Error(`g${at} answers ${JSON.stringify(kind)} with ${JSON.stringify(outcome)}`)
        await wait(RETRY_MS)
      }
    } finally {
      operator.close()
    }
  }

  #running(): number[] {
    return this.all.filter((at) => this.#gateway(at).isAlive)
  }

  #gateway(at: number): GatewayProcess {
    return this.#stage.gateways[at] as GatewayProcess
  }
}

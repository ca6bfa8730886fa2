import { setTimeout as sleep } from 'node:timers/promises'
import { BACKEND_ACL } from '../../support/application/backend-library.ts'
import type { Dice } from '../../support/model/dice.ts'
import { DelayingRelay } from '../../support/topologies/delaying-relay.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { Node } from '../../support/topologies/node.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'
import { Balancer } from '../restart/balancer.ts'
import { ChaosHook } from './hook.ts'
import { HISTORY_CHANNEL, HOOKED_CHANNEL, type Route } from './publisher.ts'

const ROUND_TRIP_MS = 20

/** A gateway, with a proxy to its clients and one to the upstream. */
export interface Site {
  readonly gateway: GatewayProcess
  readonly front: TcpProxy
  readonly back: TcpProxy
  /** Leads to `front` with a delay. */
  readonly route: Required<Route>
}

/** The gateways of a run. */
export interface StageOptions {
  readonly gateways: number
  /** More of their command line. */
  readonly directives?: readonly string[]
  /** The folder of the built server. */
  readonly dist?: string | undefined
  /** The same of a release, which every second gateway then runs. */
  readonly releasedDist?: string | undefined
}

/** Registers something to stop at the end of the run. */
export type OnEnd = (stop: () => unknown) => void

/** Starts an upstream, a hook, and gateways behind a load balancer. */
export async function startStage(options: StageOptions, dice: Dice, onEnd: OnEnd) {
  const upstream = await Node.start()
  onEnd(() => upstream.stop())
  const balancer = await Balancer.start()
  onEnd(() => balancer.stop())
  const hook = new ChaosHook(dice)
  onEnd(() => hook.stop())
  const directives = ['--publish-hook', HOOKED_CHANNEL, await hook.start(), '--http-api', 'yes']
  // The hook shares a process with all clients. A late answer is not delivered, so a stall would look like a loss.
  directives.push('--publish-hook-timeout', '30000')
  directives.push('--history', `${HISTORY_CHANNEL} sender yes`, ...(options.directives ?? []))
  const sites: Site[] = []
  while (sites.length < options.gateways) {
    const build = options.releasedDist && sites.length % 2 === 1 ? 'released' : 'current'
    const dist = build === 'released' ? options.releasedDist : options.dist
    const back = await TcpProxy.start(upstream.port)
    onEnd(() => back.stop())
    const url = `redis://127.0.0.1:${back.port}`
    const gateway = await GatewayProcess.start({
      upstream: url,
      acl: BACKEND_ACL,
      directives,
      ...(dist && { dist }),
    })
    onEnd(() => gateway.stop())
    const front = await TcpProxy.start(Number(new URL(gateway.wsUrl).port))
    onEnd(() => front.stop())
    balancer.add({ port: front.port, isReady: async () => (await gateway.readiness()).isReady })
    const relay = await DelayingRelay.start(front.port, ROUND_TRIP_MS)
    onEnd(() => relay.stop())
    sites.push({ gateway, front, back, route: { url: `ws://127.0.0.1:${relay.port}/ws`, build } })
  }
  return { upstream, hook, sites, url: `ws://127.0.0.1:${balancer.port}/ws` }
}

/** Loses the replies that pass a proxy for a moment, and then its connections. */
async function loseReplies(
  proxy: TcpProxy,
  dice: Dice,
  before?: () => Promise<void>,
): Promise<void> {
  proxy.hold('down')
  await sleep(100 + dice.below(300))
  await before?.()
  proxy.cutAll()
  proxy.release()
}

type Fault = (
  site: Site,
  dice: Dice,
  shared: { upstream: Node; hook: ChaosHook; outageMs: number },
) => Promise<unknown>

export const FAULTS = {
  drop: ({ front }, dice) => loseReplies(front, dice),
  kill: async ({ gateway, front }, dice) => {
    await loseReplies(front, dice, () => gateway.kill('SIGKILL'))
    await gateway.start()
  },
  'cut-upstream': ({ back }, dice) => loseReplies(back, dice),
  'script-flush': (_site, _dice, { upstream }) => upstream.ask('SCRIPT', 'FLUSH'),
  'hook-down': (_site, _dice, { hook, outageMs }) => hook.outage('refuse', outageMs),
  'hook-500': (_site, _dice, { hook, outageMs }) => hook.outage('500', outageMs),
} satisfies Record<string, Fault> as Record<string, Fault>

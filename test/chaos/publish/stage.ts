import { setTimeout as sleep } from 'node:timers/promises'
import { BACKEND_ACL } from '../../support/backend-library.ts'
import type { Dice } from '../../support/dice.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { Node } from '../../support/topologies/node.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'
import { Balancer } from '../restart/balancer.ts'
import { ChaosHook } from './hook.ts'
import { HOOKED_CHANNEL } from './publisher.ts'

/** A gateway, with a proxy to its clients and one to the upstream. */
export interface Site {
  readonly gateway: GatewayProcess
  readonly front: TcpProxy
  readonly back: TcpProxy
}

/** Registers something to stop at the end of the run. */
export type OnEnd = (stop: () => unknown) => void

/** Starts an upstream, a hook, and gateways behind a load balancer. */
export async function startStage(
  count: number,
  dist: string | undefined,
  dice: Dice,
  onEnd: OnEnd,
) {
  const upstream = await Node.start()
  onEnd(() => upstream.stop())
  const balancer = await Balancer.start()
  onEnd(() => balancer.stop())
  const hook = new ChaosHook(dice)
  onEnd(() => hook.stop())
  const directives = ['--publish-hook', HOOKED_CHANNEL, await hook.start(), '--http-api', 'yes']
  const sites: Site[] = []
  while (sites.length < count) {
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
    sites.push({ gateway, front, back })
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

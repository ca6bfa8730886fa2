import { historyNames } from '../../../server/history/upstream/names.ts'
import { askNode, textOf } from '../../../test/support/topologies/ask-node.ts'
import { GatewayProcess } from '../../../test/support/topologies/gateway.ts'
import type { Node } from '../../../test/support/topologies/node.ts'
import { startStandalone } from '../../../test/support/topologies/standalone.ts'

/** The upstream key of the history's state, and the prefix of its other keys. */
export const STATE = historyNames('default').state

/** A Valkey and two gateways, which both record. Each gateway's `node-name` is its index. */
export interface Fleet {
  readonly upstream: Node
  readonly gateways: readonly [GatewayProcess, GatewayProcess]
}

/** Runs `work` against a new fleet, then stops it. @param directives The gateways' command line, with single spaces between words. */
export async function withFleet<Result>(
  directives: string,
  work: (fleet: Fleet) => Promise<Result>,
): Promise<Result> {
  const { node: upstream, url } = await startStandalone()
  const started: GatewayProcess[] = []
  const start = async (): Promise<GatewayProcess> => {
    const gateway = await GatewayProcess.start({
      upstream: url,
      directives: `--node-name ${started.length} ${directives}`.split(' '),
    })
    started.push(gateway)
    return gateway
  }
  try {
    return await work({ upstream, gateways: [await start(), await start()] })
  } finally {
    for (const gateway of started) await gateway.stop()
    await upstream.stop()
  }
}

/** Reads a number of the history's state; 0 if it is not set. */
export async function stateField(
  upstream: Node,
  field: 'epoch' | 'head' | 'evictions',
): Promise<number> {
  return Number(textOf((await askNode(upstream, 'HGET', STATE, field)) ?? '0'))
}

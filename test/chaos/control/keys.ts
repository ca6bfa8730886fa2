import { controlNames } from '../../../server/fleet/control/names.ts'
import type { Node } from '../../support/topologies/node.ts'
import type { Stage } from '../stage.ts'

/** The namespace of the gateways, and its keys. */
export const NAMESPACE = 'default'
export const KEYS = controlNames(NAMESPACE)

/** The node with the keys of the namespace. */
export async function keeper({ upstream }: Stage): Promise<Node> {
  const port = await upstream.servers.portFor(KEYS.log)
  const node = upstream.servers.nodes.find((one) => one.port === port)
  if (!node) throw new Error('nobody has the keys')
  return node
}

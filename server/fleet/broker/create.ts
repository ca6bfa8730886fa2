import { RespcastError } from '../../foundation/base/errors.ts'
import type { Broker } from './broker.ts'
import { LocalBroker } from './local.ts'
import type { UpstreamAddress } from '../upstream/address.ts'
import type { ControlLine } from '../upstream/control-line.ts'
import type { DataLine } from '../upstream/data-line.ts'
import { LOCAL_STATUS, type BrokerStatus } from './status.ts'
import { fixedNode } from '../upstream/topology/authority.ts'
import type { SharedUpstream, UpstreamParts } from './redis/topology/shared-upstream.ts'
import { ClusterUpstream } from './redis/topology/cluster.ts'
import { upstreamOf } from '../upstream/settings.ts'
import { sentinelsOf } from '../upstream/topology/sentinel.ts'
import { SingleUpstream } from './redis/topology/single.ts'

/** A broker, and what other parts need of it. */
export interface BrokerSetup {
  readonly broker: Broker
  readonly status: BrokerStatus
  /** Undefined without an upstream, and with `upstream-control no`. */
  readonly controlLine: ControlLine | undefined
  /** Missing without an upstream. */
  readonly dataLine?: DataLine
}

/**
 * The broker that the directive `upstream` asks for.
 *
 * @throws RespcastError `ERR_CONFIG`: it cannot be read.
 */
export function createBroker(parts: UpstreamParts): BrokerSetup {
  const address = upstreamOf(parts.settings)
  if (address === undefined) {
    return { broker: new LocalBroker(parts.registry), status: LOCAL_STATUS, controlLine: undefined }
  }
  const broker = redisBroker(parts, address)
  return { broker, status: broker, controlLine: broker.control, dataLine: broker }
}

function redisBroker(parts: UpstreamParts, address: UpstreamAddress): SharedUpstream {
  const { kind, tls, nodes, masterName = '' } = address
  const [node] = nodes
  switch (kind) {
    case 'standalone':
      if (node === undefined)
        throw new RespcastError('ERR_CONFIG', 'upstream: a host is missing', {
          directives: ['upstream'],
        })
      return new SingleUpstream(parts, tls, fixedNode(node))
    case 'sentinel':
      return new SingleUpstream(parts, tls, sentinelsOf(parts, tls, nodes, masterName))
    case 'cluster':
      return new ClusterUpstream(parts, tls, nodes)
  }
}

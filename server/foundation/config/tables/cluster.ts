import { AT_START, boolean, choice, integer, string, PORT } from '../spec.ts'

/** The view of clients of Redis Cluster: one node, which owns all slots. */
export const CLUSTER = {
  'cluster-enabled': boolean(
    'no',
    'Act as a single-node cluster for cluster clients. Sharded Pub/Sub then uses hash slots.',
    AT_START,
  ),
  'cluster-announce-ip': string(
    '',
    'Address announced to clients. Empty uses the address they connected to.',
  ),
  'cluster-announce-port': integer(
    0,
    PORT,
    'Port announced to clients. 0 uses the port they connected to.',
  ),
  'cluster-announce-tls-port': integer(
    0,
    PORT,
    'Port announced to TLS clients. 0 uses the port they connected to.',
  ),
  'cluster-announce-hostname': string('', 'Host name announced to clients. Empty means none.'),
  'cluster-preferred-endpoint-type': choice(
    'ip',
    ['ip', 'hostname', 'unknown-endpoint'],
    'Which announced endpoint clients connect to. With `unknown-endpoint`, they reuse the host they know.',
  ),
  'cluster-port': integer(
    0,
    PORT,
    'Bus port shown in CLUSTER NODES. Nothing listens on it. 0 means the port plus 10000.',
    AT_START,
  ),
  'cluster-announce-bus-port': integer(
    0,
    PORT,
    'Overrides the bus port in CLUSTER NODES. 0 means no override.',
  ),
}

import { UPSTREAM } from '../programs/programs.ts'
import { startRedisServer } from '../upstream/redis-servers.ts'
import { connectRaw } from '../wire/resp-client.ts'

/** Which server the oracle is: the rules depend on it. */
export interface OracleIdentity {
  readonly server: 'redis' | 'valkey'
  /** `8.0.1` */
  readonly version: string
}

/** A running Redis or Valkey whose answers are taken as the right ones. */
export interface Oracle {
  readonly host: string
  readonly port: number
  readonly identity: OracleIdentity
  stop(): Promise<void>
}

/**
 * Starts the installed server, or takes the server that the environment names as `RESPCAST_ORACLE=host:port`: Redis from 7.2 or
 * Valkey from 8.0. Its users and its settings are changed.
 */
export async function openOracle(): Promise<Oracle> {
  const named = /^(.+):(\d+)$/.exec(process.env['RESPCAST_ORACLE'] ?? '')
  if (named) {
    const [, host = '', port = ''] = named
    return {
      host,
      port: Number(port),
      identity: await identify(host, Number(port)),
      stop: async () => {},
    }
  }
  const server = await startRedisServer(UPSTREAM)
  return { ...server, identity: await identify(server.host, server.port) }
}

/** Which server answers at an address. */
export async function identify(host: string, port: number): Promise<OracleIdentity> {
  const client = await connectRaw(port, host)
  try {
    client.command('INFO', 'server')
    client.command('ECHO', 'end-of-info')
    const info = await client.takeUntil('end-of-info\r\n')
    const [, valkey] = /valkey_version:([\d.]+)/.exec(info) ?? []
    const [, redis = ''] = /redis_version:([\d.]+)/.exec(info) ?? []
    return valkey === undefined
      ? { server: 'redis', version: redis }
      : { server: 'valkey', version: valkey }
  } finally {
    client.destroy()
  }
}

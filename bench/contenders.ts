/** The servers that the latency and storm benchmarks compare, and how a load generator connects to each. */
import { join } from 'node:path'
import type { KeyPair } from '../test/support/network/certificates.ts'
import { freePort } from '../test/support/network/free-port.ts'
import { allowFollowing } from './respcast-server.ts'
import {
  isInstalled,
  NCHAN_MODULE,
  SERVER_CPU,
  startGateway,
  startNats,
  startNchan,
  startPlainWs,
  startRedis,
  startRespcast,
  startSocketIo,
  type BenchServer,
} from './servers.ts'
import { benchToken } from './tokens.ts'

export interface Running {
  readonly server: BenchServer
  /** Options of `openload.c`. */
  readonly target: Readonly<Record<string, string | number>>
}

export interface Contender {
  readonly name: string
  /** A program that must be on PATH, or the path of a file. */
  readonly needs: string | undefined
  /** @param directives Ignored by servers other than Respcast. */
  start(directives?: readonly string[]): Promise<Running>
}

/** @param pair Subscribers use TLS with this certificate. The publisher never does. */
type Start = (directives: readonly string[], pair?: KeyPair) => Promise<Running>

const OWN_ROOT = join(import.meta.dirname, '..')

/** The backend of a gateway publishes straight to Valkey. */
function respcast(root: string, isGateway = false): Start {
  return async (directives, pair) => {
    const tls = pair
      ? ['http-tls yes', `tls-cert-file ${pair.cert}`, `tls-key-file ${pair.key}`]
      : []
    const upstream = isGateway ? await freePort() : 0
    const [port, httpPort] = [await freePort(), await freePort()]
    const start = isGateway ? startGateway : startRespcast
    const server = await start(port, httpPort, root, upstream, [...tls, ...directives])
    const target = {
      proto: 'ws',
      port: httpPort,
      'publish-port': upstream || port,
      token: benchToken(),
    }
    return { server, target }
  }
}

export const gateway = respcast(OWN_ROOT, true)

const followers: Start = async (directives, pair) => {
  const { server, target } = await respcast(OWN_ROOT)([...directives, 'history bench.*'], pair)
  await allowFollowing(server)
  return { server, target: { ...target, follow: 1 } }
}

const valkey: Start = async (_directives, pair) => {
  const [port, tlsPort] = [await freePort(), await freePort()]
  const tls = ['--tls-port', `${tlsPort}`, '--tls-auth-clients', 'no']
  const options = pair && [...tls, '--tls-cert-file', pair.cert, '--tls-key-file', pair.key]
  const server = await startRedis('valkey-server', port, SERVER_CPU, options)
  return { server, target: { proto: 'resp', port: pair ? tlsPort : port, 'publish-port': port } }
}

async function nats(): Promise<Running> {
  const port = await freePort()
  const server = await startNats(port, await freePort())
  return { server, target: { proto: 'nats', port: server.port, 'publish-port': port } }
}

async function nchan(): Promise<Running> {
  const server = await startNchan(await freePort())
  return { server, target: { proto: 'nchan', port: server.port, 'publish-port': server.port } }
}

/** A server in `peers/`. Its publisher sends WebSocket messages, and gets no replies. */
function peer(
  proto: 'plain' | 'socketio',
  start: (port: number, tls?: readonly string[]) => Promise<BenchServer>,
): Start {
  return async (_directives, pair) => {
    const [port, tlsPort] = [await freePort(), await freePort()]
    const tls = pair && [`${tlsPort}`, pair.cert, pair.key]
    const server = await start(port, tls)
    return {
      server,
      target: { proto, port: pair ? tlsPort : port, 'publish-port': port, token: benchToken() },
    }
  }
}

const socketIo = (hasRecovery: boolean): Start =>
  peer('socketio', (port, tls) => startSocketIo(port, { hasRecovery, tls }))

/** @param against The root of another build, or ''. */
export function contenders(pair: KeyPair, against: string): Contender[] {
  const both = (name: string, start: Start, needs?: string): Contender[] => [
    { name, needs, start: (directives = []) => start(directives) },
    {
      name: `${name}, TLS`,
      needs,
      start: async (directives = []) => {
        const { server, target } = await start(directives, pair)
        return { server, target: { ...target, tls: 1 } }
      },
    },
  ]
  const others = [
    ...both('other build', respcast(against)),
    ...both('other gateway', respcast(against, true), 'valkey-server'),
  ]
  return [
    ...both('Respcast', respcast(OWN_ROOT)),
    ...both('gateway', gateway, 'valkey-server'),
    ...both('followers', followers),
    ...both('Valkey', valkey, 'valkey-server'),
    ...both('plain ws', peer('plain', startPlainWs)),
    ...both('Socket.IO', socketIo(false)),
    ...both('Socket.IO with recovery', socketIo(true)),
    { name: 'NATS', needs: 'nats-server', start: nats },
    { name: 'Nchan', needs: NCHAN_MODULE, start: nchan },
    ...(against === '' ? [] : others),
  ]
}

/** @param names Separated by `|`; '' selects all. */
export function select<T extends { readonly name: string }>(all: readonly T[], names: string): T[] {
  if (names === '') return [...all]
  return names.split('|').map((name) => {
    const found = all.find((one) => one.name === name)
    if (found) return found
    throw new Error(`unknown name "${name}", expected: ${all.map((one) => one.name).join(' | ')}`)
  })
}

/** The installed servers of `--servers`, or else the usual ones and the build of `--against`. */
export function selectServers(
  pair: KeyPair,
  { servers, against }: { servers: string; against: string },
  usual: readonly string[],
): Contender[] {
  const names = against === '' ? usual : [...usual, 'other build', 'other build, TLS']
  return select(contenders(pair, against), servers || names.join('|')).filter(({ name, needs }) => {
    if (needs === undefined || isInstalled(needs)) return true
    process.stderr.write(`${name} is left out: ${needs} is not installed\n`)
    return false
  })
}

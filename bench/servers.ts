import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { existsSync, mkdtempSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { isAbsolute, join } from 'node:path'
import { freePort } from '../test/support/network/free-port.ts'
import { SECRET } from '../test/support/token/tokens.ts'
import { ISSUER_DIRECTIVES, PUBLIC_KEY } from './tokens.ts'

/** The server's core, and the load's. */
export const SERVER_CPU = '0'
export const LOAD_CPU = '1'

/** Longest time that a server may take to start, in ms. */
const START_MS = 60_000

/** The Node.js option that the deployment files pass. */
export const YOUNG_GENERATION = '--max-semi-space-size=8'

/** A server under load. */
export interface BenchServer {
  readonly name:
    | 'respcast'
    | 'valkey'
    | 'redis'
    | 'nats'
    | 'nchan'
    | 'bare node'
    | 'plain ws'
    | 'socket.io'
  readonly pid: number
  /** RESP, or for NATS its WebSocket. */
  readonly port: number
  /** HTTP port of Respcast. */
  readonly httpPort: number
  readonly version: string
  stop(): Promise<void>
}

/** Reports whether a program on PATH, or a file with an absolute path, is installed. */
export function isInstalled(program: string): boolean {
  if (isAbsolute(program)) return existsSync(program)
  return spawnSync('sh', ['-c', `command -v ${program}`]).status === 0
}

/**
 * Starts the Respcast that is built in the directory `root`, with large limits, as a Redis has them.
 *
 * @param upstreamPort Port of the upstream on 127.0.0.1; 0: it runs alone.
 * @param directives Extra lines for the configuration file.
 */
export async function startRespcast(
  port: number,
  httpPort: number,
  root: string,
  upstreamPort = 0,
  directives: readonly string[] = [],
): Promise<BenchServer> {
  const dir = mkdtempSync(join(tmpdir(), 'respcast-bench-'))
  const file = join(dir, 'respcast.conf')
  writeFileSync(join(dir, 'bench.pem'), PUBLIC_KEY)
  writeFileSync(
    file,
    [
      `port ${port}`,
      `http-port ${httpPort}`,
      `admin-port ${await freePort()}`,
      `dir ${dir}`,
      'maxclients 200000',
      'loglevel warning',
      'ws-ping-interval 0',
      'ws-max-patterns 0',
      'ws-max-subscriptions 0',
      'ws-max-payload 8mb',
      'client-output-buffer-limit websocket 64mb 0 0',
      'user role:bench off allchannels +subscribe +psubscribe +publish +@stream +presence',
      ...ISSUER_DIRECTIVES,
      ...(upstreamPort === 0 ? [] : [`upstream redis://127.0.0.1:${upstreamPort}`]),
      ...directives,
      '',
    ].join('\n'),
  )
  const main = join(root, 'dist/server/main.js')
  return start(
    'respcast',
    process.execPath,
    [YOUNG_GENERATION, main, file],
    port,
    httpPort,
    '--version',
  )
}

/** Starts a gateway before a Valkey, both on the server's core: on the other one the Valkey would wait for the load. */
export async function startGateway(
  port: number,
  httpPort: number,
  root: string,
  upstreamPort: number,
  directives: readonly string[] = [],
): Promise<BenchServer> {
  const valkey = await startRedis('valkey-server', upstreamPort, SERVER_CPU)
  const gateway = await startRespcast(port, httpPort, root, upstreamPort, directives)
  await publishes(port)
  return {
    ...gateway,
    stop: async () => {
      await gateway.stop()
      await valkey.stop()
    },
  }
}

/** Waits until a gateway hands messages to its upstream. */
export async function publishes(port: number): Promise<void> {
  const deadline = Date.now() + START_MS
  for (;;) {
    const answer = await new Promise<string>((resolve) => {
      const socket = connect(port, '127.0.0.1', () => socket.write('PUBLISH ready x\r\n'))
      socket.once('data', (bytes) => resolve(bytes.toString()))
      socket.once('error', () => resolve(''))
      socket.once('data', () => socket.destroy())
    })
    if (answer.startsWith(':')) return
    if (Date.now() > deadline) throw new Error(`port ${port} publishes nothing: ${answer}`)
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}

/** Starts a Redis or a Valkey without persistence. @param cpu Its core. */
export function startRedis(
  program: 'valkey-server' | 'redis-server',
  port: number,
  cpu = SERVER_CPU,
  options: readonly string[] = [],
): Promise<BenchServer> {
  const name = program === 'valkey-server' ? 'valkey' : 'redis'
  const args = [
    '--port',
    String(port),
    '--save',
    '',
    '--appendonly',
    'no',
    '--maxclients',
    '60000',
    '--protected-mode',
    'no',
    '--client-output-buffer-limit',
    'pubsub 0 0 0',
    ...options,
  ]
  return start(name, program, args, port, 0, '--version', cpu)
}

/** Starts a minimal Pub/Sub server on `ws`, with the same Node.js options as Respcast. @param tls A port, a certificate and its key. */
export function startPlainWs(port: number, tls: readonly string[] = []): Promise<BenchServer> {
  const args = [
    YOUNG_GENERATION,
    join(import.meta.dirname, 'peers/ws-server.mjs'),
    String(port),
    ...tls,
  ]
  return start('plain ws', process.execPath, args, port, 0, '--version')
}

interface SocketIoOptions {
  /** Connection state recovery stores every message, so it is comparable to Respcast's history. */
  readonly hasRecovery: boolean
  /** A port, a certificate and its key. */
  readonly tls?: readonly string[] | undefined
  /** Turns on the Redis Streams adapter. */
  readonly redisPort?: number
}

/** Starts Socket.IO with the same Node.js options and HS256 key as Respcast. */
export function startSocketIo(
  port: number,
  { hasRecovery, tls = [], redisPort }: SocketIoOptions,
): Promise<BenchServer> {
  const main = join(import.meta.dirname, 'peers/socket-io-server.mjs')
  const args = [YOUNG_GENERATION, main, SECRET.toString(), String(port), ...tls]
  const env = { RECOVERY: hasRecovery ? 'yes' : '', REDIS_PORT: `${redisPort ?? ''}` }
  return start('socket.io', process.execPath, args, port, 0, '--version', SERVER_CPU, env)
}

/** Starts a NATS with a WebSocket listener without TLS. */
export function startNats(port: number, webSocketPort: number): Promise<BenchServer> {
  const dir = mkdtempSync(join(tmpdir(), 'nats-bench-'))
  const file = join(dir, 'nats.conf')
  const lines = [
    `listen: "127.0.0.1:${port}"`,
    // The load generators do not answer pings.
    'ping_max: 1000',
    `websocket { listen: "127.0.0.1:${webSocketPort}", no_tls: true }`,
  ]
  writeFileSync(file, `${lines.join('\n')}\n`)
  return start('nats', 'nats-server', ['-c', file], webSocketPort, 0, '--version')
}

/** Debian's `libnginx-mod-nchan`. */
export const NCHAN_MODULE = '/usr/lib/nginx/modules/ngx_nchan_module.so'

/**
 * Starts nginx with Nchan as one process, whose CPU time is therefore the whole server's. It keeps its default of ten messages for each
 * channel, because its manual warns that fast publishers lose messages without them.
 */
export function startNchan(port: number): Promise<BenchServer> {
  const dir = mkdtempSync(join(tmpdir(), 'nchan-bench-'))
  const file = join(dir, 'nginx.conf')
  writeFileSync(
    file,
    `load_module ${NCHAN_MODULE};
daemon off;
master_process off;
pid ${dir}/nginx.pid;
worker_rlimit_nofile 16384;
events { worker_connections 16384; }
http {
  access_log off;
  client_body_temp_path ${dir};
  keepalive_requests 1000000000;
  keepalive_timeout 1h;
  server {
    listen 127.0.0.1:${port};
    location ~ ^/pub/(.+)$ { nchan_publisher; nchan_channel_id $1; }
    location ~ ^/sub/(.+)$ { nchan_subscriber websocket; nchan_channel_id $1; }
  }
}
`,
  )
  return start('nchan', 'nginx', ['-e', join(dir, 'error.log'), '-c', file], port, 0, '-v')
}

/** Starts a program on one core, and waits until it listens. */
export async function start(
  name: BenchServer['name'],
  program: string,
  args: readonly string[],
  port: number,
  httpPort: number,
  versionFlag: string,
  cpu = SERVER_CPU,
  env: NodeJS.ProcessEnv = {},
): Promise<BenchServer> {
  const version = spawnSync(
    program,
    name === 'respcast' ? [args[0] ?? '', versionFlag] : [versionFlag],
  )
  const child = spawn('taskset', ['-c', cpu, program, ...args], {
    stdio: 'ignore',
    env: { ...process.env, ...env },
  })
  await listening(port, child)
  if (httpPort > 0) await listening(httpPort, child)
  return {
    name,
    pid: child.pid ?? 0,
    port,
    httpPort,
    version: version.stdout.toString().trim().split('\n', 1)[0] ?? '',
    stop: () =>
      new Promise((resolve) => {
        if (child.exitCode !== null || child.signalCode !== null) resolve()
        child.once('exit', () => resolve())
        // It would drain if it had not noticed yet that the load has gone.
        child.kill('SIGKILL')
      }),
  }
}

async function listening(port: number, child: ChildProcess): Promise<void> {
  const deadline = Date.now() + START_MS
  for (;;) {
    const isOpen = await new Promise<boolean>((resolve) => {
      const socket = connect(port, '127.0.0.1')
      socket.once('connect', () => resolve(true))
      socket.once('error', () => resolve(false))
      socket.once('close', () => socket.destroy())
      socket.once('connect', () => socket.destroy())
    })
    if (isOpen) return
    if (child.exitCode !== null || Date.now() > deadline)
      throw new Error(`nobody listens on ${port}`)
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}

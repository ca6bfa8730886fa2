import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WebSocket } from 'ws'
import { encodeCommand } from '../../shared/resp/command.ts'
import { RESP3_SUBPROTOCOL } from '../../shared/subprotocol.ts'
import { systemClock } from '../clock.ts'
import { loadConfig } from '../config/load.ts'
import { Config } from '../config/store.ts'
import { Gateway } from '../gateway.ts'
import { silentLog, type Logger } from '../log.ts'
import { keepSpecimens } from '../specimens.ts'
import { tokenMinter } from '../token/minter.ts'

/** Time for which clients of one server come and go, in ms. */
const SPAN_MS = 150

/**
 * Messages of the fan-out of each server. V8 discards compiled code when it first sees a server end and another begin, so a short
 * one goes first. The first real fan-out then waits for 140 ms of compiling instead of 860 (one core, Node 20.20).
 */
const FAN_OUTS = [50, 3_000]

/** Subscribers of a fan-out on each transport. */
const SUBSCRIBERS = 4

/** Longest time that one of its clients may take, in ms. */
const PATIENCE_MS = 2_000

const LOOPBACK = '127.0.0.1'

/** The issuer of all who rehearse. */
const ISSUER = {
  issuer: 'https://rehearsal.invalid',
  audience: 'rehearsal',
  algorithm: 'ES256',
} as const

const KEY_FILE = 'key.pem'

/** Clients of one round. */
const BROWSERS = 8

/** Where the rehearsal happens. */
interface Stage {
  readonly respPort: number
  readonly httpPort: number
  readonly token: string
  /** Of the user `backend`. */
  readonly password: string
}

/**
 * Lets a server that nobody else knows of serve for a moment: the runtime compiles a function when it is first called, and improves
 * it when it has been called often. Without this, the first clients of a server wait for that, those who are many at once above all.
 * It listens at free ports of the loopback interface, has one token and one random password, and ends before this returns. Where that is
 * not possible, nothing is rehearsed, and the log says why.
 *
 * @returns The commands that were rehearsed.
 */
export async function warmUp(log: Pick<Logger, 'debug'>): Promise<number> {
  try {
    const dir = mkdtempSync(join(tmpdir(), 'respcast-rehearsal-'))
    try {
      let commands = 0
      for (const messages of FAN_OUTS) commands += await rehearse(dir, messages)
      log.debug({ commands }, 'rehearsed')
      return commands
    } finally {
      rmSync(dir, { recursive: true, force: true })
    }
  } catch (error) {
    log.debug({ reason: (error as Error).message }, 'nothing was rehearsed')
    return 0
  }
}

async function rehearse(dir: string, messages: number): Promise<number> {
  // Not a secret: the thumbprint of one takes 16 MB, and glibc keeps a block of that size from its second use on.
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  writeFileSync(join(dir, KEY_FILE), publicKey.export({ type: 'spki', format: 'pem' }))
  const password = randomUUID()
  // The metrics of an administrators' listener would wake this process every 10 ms for as long as it lives.
  const gateway = new Gateway({
    config: configOf(dir, password),
    log: silentLog(),
    anyPort: true,
    withoutAdmin: true,
  })
  try {
    const { resp, http = 0 } = await gateway.start()
    const token = await tokenMinter({ ...ISSUER, privateKey }).mint({
      sub: 'rehearsal',
      channels: ['r:*'],
    })
    const stage = { respPort: resp[0]?.port ?? 0, httpPort: http, token, password }
    const endMs = systemClock.monotonicMs() + SPAN_MS
    while (systemClock.monotonicMs() < endMs) await round(stage)
    await fanOut(stage, messages, () => {
      if (messages === FAN_OUTS.at(-1)) keepSpecimens([...gateway.core.clients.all()])
    })
    return gateway.core.counters.commandsProcessed
  } finally {
    await gateway.stop()
  }
}

/** Nothing of the server's own configuration is in it, the environment's neither. */
function configOf(dir: string, password: string): Config {
  const argv = [
    ...['--bind', LOOPBACK, '--http-bind', LOOPBACK, '--port', '0', '--http-port', '0'],
    ...['--admin-port', '0', '--dir', dir, '--user', 'default', 'off'],
    ...['--user', 'backend', 'on', `>${password}`, '~*', '&*', '+@all'],
    ...['--jwt-issuer', ISSUER.issuer, '--jwt-audience', ISSUER.audience],
    ...['--jwt-public-key-file', KEY_FILE, '--jwt-algorithms', ISSUER.algorithm],
  ]
  return new Config(loadConfig({ argv, env: {}, cwd: dir }))
}

/** Browsers and backends come, subscribe, publish to each other, are refused, and go. */
async function round({ respPort, httpPort, token }: Stage): Promise<void> {
  await Promise.all([
    ...Array.from({ length: BROWSERS }, () => browse(httpPort, token)),
    dial(respPort, [encodeCommand(['HELLO', '3', 'AUTH', 'jwt', token]), ...COMMANDS]),
    dial(respPort, [encodeCommand(['AUTH', 'jwt', token]), ...COMMANDS]),
    dial(respPort, [encodeCommand(['AUTH', 'nobody', 'wrong']), ...COMMANDS]),
    dial(respPort, ['*1\r\n$-5\r\n']),
    dial(httpPort, ['GET /nowhere HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n']),
    dial(httpPort, [UPGRADE_OF_A_STRANGER]),
  ])
}

/**
 * One message at a time to subscribers that stay, for the code that runs once for each read and each write.
 *
 * @param beforeLeaving Called while the subscribers are still there.
 */
async function fanOut(
  { respPort, httpPort, token, password }: Stage,
  messages: number,
  beforeLeaving: () => void,
): Promise<void> {
  const hello = Buffer.from(`HELLO 3 AUTH backend ${password}\r\n`)
  const subscribe = encodeCommand(['SUBSCRIBE', 'r:1'])
  const leaves = Array.from({ length: SUBSCRIBERS }, () => {
    // They read nothing: that would take as long as the server's work.
    const socket = connect(respPort, LOOPBACK).on('error', () => {})
    socket.pause().write(Buffer.concat([hello, subscribe]))
    const webSocket = openWebSocket(httpPort, token).on('error', () => {})
    webSocket.on('open', () => webSocket.send(subscribe, () => webSocket.pause()))
    return () => {
      socket.destroy()
      webSocket.terminate()
    }
  })
  const publisher = connect(respPort, LOOPBACK)
  let left = messages
  publisher.on('data', () => (left-- > 0 ? publisher.write(PUBLISH) : publisher.destroy()))
  publisher.write(hello)
  await closed(publisher, () => publisher.destroy())
  beforeLeaving()
  for (const leave of leaves) leave()
}

const PUBLISH = encodeCommand(['PUBLISH', 'r:1', 'rehearsed'])
const COMMANDS: readonly Uint8Array[] = [
  encodeCommand(['SUBSCRIBE', ...Array.from({ length: 20 }, (_, at) => `r:${at}`)]),
  encodeCommand(['PSUBSCRIBE', 'r:*', 'r:?', 'r:*a*b']),
  encodeCommand(['PUBLISH', 'r:2', 'x'.repeat(20_000)]),
  Buffer.concat(Array.from({ length: 32 }, () => PUBLISH)),
  ...[['MULTI'], ['PING'], ['CLIENT', 'INFO'], ['PUBLISH', 'r:3', 'm'], ['EXEC']].map(
    encodeCommand,
  ),
  ...[['CLIENT', 'SETNAME', 'r'], ['PUBLISH', 'denied', 'm'], ['NOSUCH'], ['PING']].map(
    encodeCommand,
  ),
  ...[['UNSUBSCRIBE', 'r:1'], ['PUNSUBSCRIBE'], ['UNSUBSCRIBE'], ['QUIT']].map(encodeCommand),
]

const UPGRADE_OF_A_STRANGER =
  'GET /ws HTTP/1.1\r\nHost: a\r\nOrigin: https://stranger.invalid\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n' +
  'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n'

function openWebSocket(port: number, token: string): WebSocket {
  return new WebSocket(`ws://${LOOPBACK}:${port}/ws`, [RESP3_SUBPROTOCOL, `bearer.${token}`], {
    handshakeTimeout: PATIENCE_MS,
  })
}

/** A WebSocket with a token, until the server has closed it. */
function browse(port: number, token: string): Promise<void> {
  const webSocket = openWebSocket(port, token)
  webSocket.on('open', () => {
    for (const command of COMMANDS) webSocket.send(command)
  })
  return closed(webSocket, () => webSocket.terminate())
}

/** A socket that sends, until the server has closed it. */
function dial(port: number, sent: readonly (Uint8Array | string)[]): Promise<void> {
  const socket = connect(port, LOOPBACK)
  socket.resume()
  for (const bytes of sent) socket.write(bytes)
  return closed(socket, () => socket.destroy())
}

/** Waits until it has closed; ends it if that takes too long. */
function closed(peer: Socket | WebSocket, end: () => void): Promise<void> {
  const timer = systemClock.after(PATIENCE_MS, end)
  peer.on('error', () => {})
  return new Promise((resolve) => {
    peer.once('close', () => {
      timer.cancel()
      resolve()
    })
  })
}

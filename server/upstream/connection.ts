import { fullJitter } from '../../shared/backoff.ts'
import { RespProtocolError } from '../../shared/resp/error.ts'
import { encodeCommand, type CommandArgument } from '../../shared/resp/command.ts'
import { isError, type RespValue } from '../../shared/resp/types.ts'
import type { Clock, Timer } from '../base/clock.ts'
import { type Logger, shown } from '../base/log.ts'
import { LinkReader, type LinkValues } from './reader.ts'
import type { PasswordWatch } from './password-watch.ts'
import { authOf, Reauthentication, type Ask } from './reauthentication.ts'
import { isTransient, isUnavailable, withRemedy, helloFields, infoFields } from './replies.ts'
import type { Credentials, UpstreamTls } from './settings.ts'
import { isSameNode, nodeText, type Node } from './node.ts'
import type { LinkSocket, OpenSocket } from './socket.ts'

/** The state of one connection to the upstream, for INFO, metrics and the console. */
export interface LinkState {
  /**
   * `subscriber` carries messages here, `command` publishes, `control` has the commands of the control plane, `sentinel` says which
   * node is the master, `data` has the scripts and channels of history and presence.
   */
  readonly role: 'subscriber' | 'command' | 'control' | 'sentinel' | 'data'
  /** `host:port` of the node. */
  readonly address: string
  readonly isUp: boolean
  /** Monotonic milliseconds since which it is up or down. */
  readonly sinceMs: number
}

/** The reason why a link ended: the label of metrics. */
export type DownCause = 'closed' | 'silent' | 'authority' | 'refused' | 'protocol' | 'fenced'

/** Everything that the links of one gateway have in common. */
export interface LinkHost {
  readonly clock: Clock
  readonly log: Logger
  /** 0 to 1. */
  readonly random: () => number
  readonly atEndOfTurn: (callback: () => void) => void
  /** The name of the connections: CLIENT SETNAME. */
  readonly clientName: string
  /** The directives that {@link credentials} come from, for problems. */
  readonly login: { readonly user: string; readonly password: string }
  /** Read at each connect, and watched while a link is up. */
  readonly credentials: PasswordWatch
  /** Options of TLS, read at each connect; undefined for plain TCP. @throws RespcastError A file cannot be read. */
  readonly tls: (() => UpstreamTls) | undefined
  readonly open: OpenSocket
  /** Reports whether a node may be used: it is a master, for a start. @returns The problem, a sentence, otherwise. */
  readonly problemOf: (facts: NodeFacts) => string | undefined
  /** A link that was up has ended. */
  readonly ended: (cause: DownCause) => void
}

/** Facts about a node: from HELLO and INFO. */
export interface NodeFacts {
  readonly node: Node
  /** `master` or `replica`. */
  readonly role: string
  /** `standalone`, `sentinel` or `cluster`. */
  readonly mode: string
  readonly version: string
  /** Fields of INFO. */
  readonly info: ReadonlyMap<string, string>
}

/** Takes what a link that is up reads, and its ends. */
export interface LinkUser extends LinkValues {
  up(facts: NodeFacts): void
  /** Sends AUTH for the link: only the user can tell which reply belongs to it. */
  readonly authenticate: Ask
  /** Bytes have come, and are about to be handed over. */
  readonly beforeRead?: (() => void) | undefined
  /** What was written has been handed to the system. */
  flushed(): void
  down(cause: DownCause): void
}

/** The first attempt after a link that was up; thousands of gateways must not return at once. */
const FIRST_JITTER_MS = 200
const BACKOFF = { baseMs: 50, maxMs: 1_000 }
/** Longest time from the attempt to the end of the handshake. */
const HANDSHAKE_MS = 5_000

const MAY_NEED_TLS = '; if this port requires TLS, use the rediss scheme'

/** Commands are collected in pieces of memory of this size, in bytes. */
const SLAB_BYTES = 65_536
const NO_SLAB: Buffer = Buffer.alloc(0)

/** Replies of the handshake, in order; of CLIENT SETINFO nothing is expected: servers before 7.2 do not know it. */
const HANDSHAKE = ['hello', 'setinfo', 'info'] as const

/**
 * One connection to a node of the upstream, made again whenever it ends: TCP or TLS, HELLO 3 with the login, a look at what the
 * node is, and then the bytes of its user.
 */
export class Link {
  readonly role: LinkState['role']
  readonly #host: LinkHost
  readonly #user: LinkUser
  #node: Node | undefined
  #socket: LinkSocket | undefined
  #reader: LinkReader | undefined
  #isUp = false
  #sinceMs: number
  /** Why it is not up; undefined while nothing has been tried. */
  #problem: string | undefined
  /** The problem that the log has. */
  #logged: string | undefined
  #attempt = 0
  #retry: Timer | undefined
  #timeout: Timer | undefined
  #handshake: RespValue[] = []
  #stopWatching: (() => void) | undefined
  /** Small commands of a turn are written one behind the other; the part from `#from` on has not been sent. */
  #slab = NO_SLAB
  #from = 0
  #at = 0
  #out: Uint8Array[] = []
  #isFlushDue = false
  #isPaused = false
  #isResumeDue = false
  #isStopped = false

  constructor(role: LinkState['role'], host: LinkHost, user: LinkUser) {
    this.role = role
    this.#host = host
    this.#user = user
    this.#sinceMs = host.clock.monotonicMs()
  }

  get isUp(): boolean {
    return this.#isUp
  }

  get node(): Node | undefined {
    return this.#node
  }

  /** One sentence if it is not up. */
  get problem(): string | undefined {
    if (this.#isUp) return undefined
    return this.#problem ?? 'upstream: not connected yet'
  }

  get state(): LinkState {
    const address = this.#node === undefined ? '' : nodeText(this.#node)
    return { role: this.role, address, isUp: this.#isUp, sinceMs: this.#sinceMs }
  }

  /** Connects to a node, and stays with it. A connection to another one is cut. */
  connectTo(node: Node | undefined): void {
    if (isSameNode(node, this.#node) || this.#isStopped) return
    this.#node = node
    this.#attempt = 0
    this.#end('authority')
    if (node === undefined) {
      this.#retry?.cancel()
      this.#problem = undefined
    }
  }

  /** The node has just answered elsewhere: an attempt that waits is made now. */
  hurry(): void {
    if (this.#socket !== undefined) return
    this.#retry?.cancel()
    this.#connect()
  }

  /** Ends the connection, and makes another. */
  cut(cause: DownCause, problem: string): void {
    this.#problem = problem
    if (!this.#isUp && problem !== this.#logged) {
      this.#logged = problem
      this.#host.log.warn({ role: this.role }, problem)
    }
    this.#end(cause)
  }

  /**
   * Takes nothing from the node until {@link resume}, not even what has been read. A link that is not up yet is made all the same, and
   * takes nothing from then on.
   */
  pause(): void {
    this.#isPaused = true
    if (this.#isUp) this.#halt()
  }

  /** Goes on at the end of this turn, where it was. */
  resume(): void {
    this.#isPaused = false
    if (this.#isResumeDue) return
    this.#isResumeDue = true
    this.#host.atEndOfTurn(() => {
      this.#isResumeDue = false
      if (!this.#isPaused) this.#goOn()
    })
  }

  #halt(): void {
    this.#reader?.pause()
    this.#socket?.pause()
  }

  #goOn(): void {
    const reader = this.#reader
    const socket = this.#socket
    if (!this.#isUp || reader === undefined || socket === undefined) return
    this.#read(socket, () => reader.resume())
    // What was kept may have halted it again, or ended it.
    if (socket === this.#socket && !this.#isPaused) socket.resume()
  }

  /** Ends the link for good. */
  stop(): void {
    this.#isStopped = true
    this.#retry?.cancel()
    this.#end('closed')
  }

  /** Room in {@link slab} for so many bytes, which the caller writes at once, and which are sent at the end of this turn. @returns Its start. */
  reserve(bytes: number): number {
    if (this.#at + bytes > this.#slab.length) {
      this.#closeSlab()
      this.#slab = Buffer.allocUnsafeSlow(Math.max(SLAB_BYTES, bytes))
      this.#from = this.#at = 0
    }
    const at = this.#at
    this.#at += bytes
    this.#flushSoon()
    return at
  }

  /** The memory of {@link reserve}. What has been written there is not written again. */
  get slab(): Buffer {
    return this.#slab
  }

  /** Sends bytes at the end of this turn. They must not be changed any more. */
  write(bytes: Uint8Array): void {
    this.#closeSlab()
    this.#out.push(bytes)
    this.#flushSoon()
  }

  /** Sends a command at the end of this turn. */
  send(...args: readonly CommandArgument[]): void {
    this.write(encodeCommand(args))
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    this.#host.atEndOfTurn(() => this.#flush())
  }

  #closeSlab(): void {
    if (this.#at > this.#from) this.#out.push(this.#slab.subarray(this.#from, this.#at))
    this.#from = this.#at
  }

  #flush(): void {
    this.#isFlushDue = false
    this.#closeSlab()
    const out = this.#out
    this.#out = []
    const socket = this.#socket
    if (socket === undefined || out.length === 0) return
    if (out.length === 1) {
      socket.write(out[0] as Uint8Array)
    } else {
      socket.cork()
      for (const bytes of out) socket.write(bytes)
      socket.uncork()
    }
    this.#user.flushed()
  }

  #connect(): void {
    const node = this.#node
    if (node === undefined || this.#isStopped || this.#socket) return
    const { clock } = this.#host
    let socket: LinkSocket
    let credentials: Credentials | undefined
    try {
      credentials = this.#host.credentials.read()
      socket = this.#host.open(node, this.#host.tls?.())
    } catch (error) {
      this.cut('refused', (error as Error).message)
      return
    }
    const login = credentials === undefined ? [] : authOf(credentials)
    this.#socket = socket
    this.#handshake = []
    const reader = new LinkReader({
      message: (space, source, channel, payload) => {
        if (this.#isUp) this.#user.message(space, source, channel, payload)
      },
      value: (value) => {
        if (this.#isUp) this.#user.value(value)
        else this.#shakeHands(value, node, credentials)
      },
    })
    this.#reader = reader
    const isTls = this.#host.tls !== undefined
    /** TCP is there, and TLS is not. */
    let waitsForTls = false
    if (isTls) socket.on('connect', () => (waitsForTls = true))
    socket.on(isTls ? 'secureConnect' : 'connect', () => {
      waitsForTls = false
      socket.write(encodeCommand(['HELLO', '3', ...login, 'SETNAME', this.#host.clientName]))
      socket.write(encodeCommand(['CLIENT', 'SETINFO', 'LIB-NAME', 'respcast']))
      socket.write(encodeCommand(['INFO']))
    })
    // A TLS port drops a plain connection without a reply.
    const tlsHint = (): string => (isTls || this.#handshake.length > 0 ? '' : MAY_NEED_TLS)
    socket.on('data', (chunk) => this.#read(socket, () => reader.feed(chunk, false)))
    socket.on('lent', (chunk) => this.#read(socket, () => reader.feed(chunk, true)))
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (socket !== this.#socket) return
      const hint = error.code === 'ECONNRESET' ? tlsHint() : ''
      this.cut('closed', explainFailure(error, node) + hint)
    })
    socket.on('close', () => {
      if (socket === this.#socket)
        this.cut('closed', `upstream: ${nodeText(node)} closed the connection${tlsHint()}`)
    })
    this.#timeout = clock.after(HANDSHAKE_MS, () => {
      const what = waitsForTls ? noTls(node) : `upstream: ${nodeText(node)} is not responding`
      this.cut('silent', what)
    })
  }

  #read(socket: LinkSocket, feed: () => void): void {
    if (socket !== this.#socket) return
    if (this.#isUp) this.#user.beforeRead?.()
    try {
      feed()
    } catch (error) {
      if (!(error instanceof RespProtocolError)) throw error
      const address = this.#node === undefined ? '' : nodeText(this.#node)
      this.cut('protocol', `upstream: ${address} sent invalid RESP3: ${error.message}`)
    }
  }

  #shakeHands(value: RespValue, node: Node, credentials: Credentials | undefined): void {
    this.#handshake.push(value)
    const [hello, , info] = this.#handshake
    if (hello !== undefined && this.#handshake.length === 1 && isError(hello)) {
      this.cut('refused', explainHello(hello.message, node, this.#host.login))
      return
    }
    if (this.#handshake.length < HANDSHAKE.length || hello === undefined || info === undefined)
      return
    if (isError(info) && !isUnavailable(info.message)) {
      this.cut('refused', explainInfo(info.message, node, this.#host.login))
      return
    }
    const facts = factsOf(node, hello, info)
    const problem = this.#host.problemOf(facts)
    if (problem !== undefined) {
      this.cut('refused', problem)
      return
    }
    this.#timeout?.cancel()
    this.#isUp = true
    this.#attempt = 0
    this.#problem = this.#logged = undefined
    this.#sinceMs = this.#host.clock.monotonicMs()
    this.#host.log.info({ role: this.role, node: nodeText(node) }, 'upstream connected')
    if (isError(info) && this.role === 'command') {
      this.#host.log.warn(
        `upstream: ${nodeText(node)} lacks INFO, so its maxmemory-policy is not checked: make sure that it is noeviction or a volatile- policy`,
      )
    }
    if (credentials !== undefined) this.#watchPassword(node, credentials)
    if (this.#isPaused) this.#halt()
    this.#user.up(facts)
  }

  #watchPassword(node: Node, { password }: Credentials): void {
    const { clock, log, login, credentials } = this.#host
    const fields = { role: this.role, node: nodeText(node) }
    const reauthentication = new Reauthentication(
      {
        clock,
        ask: this.#user.authenticate,
        accepted: () => log.info(fields, 'upstream accepted the new password'),
        rejected: (code) =>
          log.warn(
            fields,
            `${login.password}: ${fields.node} rejected the new password (${code}), so the connection keeps its login: check the password file`,
          ),
      },
      password,
    )
    this.#stopWatching = credentials.listen((current) => reauthentication.update(current))
  }

  #end(cause: DownCause): void {
    this.#timeout?.cancel()
    this.#stopWatching?.()
    this.#stopWatching = undefined
    const wasUp = this.#isUp
    const socket = this.#socket
    this.#socket = undefined
    this.#reader?.stop()
    this.#reader = undefined
    this.#out = []
    this.#from = this.#at
    socket?.destroy()
    if (wasUp) {
      this.#isUp = false
      this.#sinceMs = this.#host.clock.monotonicMs()
      this.#host.log.warn(
        { role: this.role, cause, problem: this.#problem },
        'upstream connection lost',
      )
    }
    // Before the listeners, so that the link reconnects even if one of them throws.
    this.#retryLater(wasUp || cause === 'authority')
    if (!wasUp) return
    this.#host.ended(cause)
    this.#user.down(cause)
  }

  #retryLater(isFirst = false): void {
    this.#retry?.cancel()
    if (this.#isStopped || this.#node === undefined) return
    const { clock, random } = this.#host
    const waitMs = isFirst
      ? Math.floor(random() * FIRST_JITTER_MS)
      : BACKOFF.baseMs + fullJitter(this.#attempt++, BACKOFF, random)
    this.#retry = clock.after(waitMs, () => this.#connect())
  }
}

function explainInfo(message: string, node: Node, login: LinkHost['login']): string {
  if (!message.startsWith('NOPERM')) return explainRejection('INFO', message, node)
  return `${login.user}: ${nodeText(node)} rejected INFO (${shown(message)}): grant this user +info`
}

/** Explains a handshake error that is not about the login. */
function explainRejection(command: string, message: string, node: Node): string {
  const what = isTransient(message) ? 'is not ready' : `rejected ${command}`
  return withRemedy(`upstream: ${nodeText(node)} ${what}: ${shown(message)}`, message)
}

/** Why HELLO was refused, with the remedy. */
function explainHello(message: string, node: Node, login: LinkHost['login']): string {
  const address = nodeText(node)
  const text = shown(message)
  const code = message.split(' ', 1)[0]
  switch (code) {
    case 'WRONGPASS':
      return `${login.password}: ${address} rejected the username or password: check ${login.user} and the password file`
    case 'NOAUTH':
      return `${login.password}: ${address} requires a password: set it, and ${login.user} for a user other than default`
    case 'NOPROTO':
      return `upstream: ${address} does not support RESP3 (${text}): Redis 7.0 or later, or Valkey, is required`
    case 'NOPERM':
      return `${login.user}: ${address} denied HELLO (${text}): grant this user +hello`
    default:
      if (/unknown command/i.test(message)) {
        return `upstream: ${address} supports only RESP2: Redis 7.0 or later, or Valkey, is required`
      }
      return explainRejection('HELLO', message, node)
  }
}

function noTls(node: Node): string {
  return `upstream: ${nodeText(node)} did not complete the TLS handshake: use its TLS port, or the redis scheme instead of rediss`
}

/** Why a connection failed; where TLS is the reason, with the remedy. */
function explainFailure({ code = '', message }: NodeJS.ErrnoException, node: Node): string {
  const address = nodeText(node)
  switch (code) {
    case 'ERR_SSL_WRONG_VERSION_NUMBER':
    case 'ERR_SSL_PACKET_LENGTH_TOO_LONG':
      return noTls(node)
    case 'SELF_SIGNED_CERT_IN_CHAIN':
    case 'DEPTH_ZERO_SELF_SIGNED_CERT':
    case 'UNABLE_TO_GET_ISSUER_CERT':
    case 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY':
    case 'UNABLE_TO_VERIFY_LEAF_SIGNATURE':
      return `upstream-tls-ca-cert-file: the certificate of ${address} is signed by an untrusted CA (${code}): set this directive to the certificate of that CA`
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return `upstream-tls-server-name: the certificate of ${address} does not match the hostname: set this directive to a name in the certificate`
    case 'CERT_HAS_EXPIRED':
    case 'CERT_NOT_YET_VALID':
      return `upstream: the certificate of ${address} has expired or is not yet valid (${code}): renew it on the upstream`
    case 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED':
    case 'ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE':
    case 'ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE':
    case 'ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN':
    case 'ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED':
    case 'ERR_SSL_TLSV1_ALERT_UNKNOWN_CA':
      return `upstream-tls-cert-file: ${address} requires a trusted client certificate (${code}): set it, and upstream-tls-key-file`
    case 'ECONNREFUSED':
      return `upstream: ${address}: ${code}; check the port, and that the server is running`
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return `upstream: ${address}: ${code}; check the hostname and DNS`
    case 'EHOSTUNREACH':
    case 'ENETUNREACH':
      return `upstream: ${address}: ${code}; check routes and firewalls`
    default:
      return `upstream: ${address}: ${code || message}`
  }
}

function factsOf(node: Node, hello: RespValue, info: RespValue): NodeFacts {
  const fields = helloFields(hello)
  const lines = infoFields(info)
  return {
    node,
    role: fields.get('role') ?? lines.get('role') ?? '',
    mode: fields.get('mode') ?? lines.get('redis_mode') ?? '',
    version: fields.get('version') ?? lines.get('redis_version') ?? '',
    info: lines,
  }
}

import { fullJitter } from '../../../shared/base/backoff.ts'
import { RespProtocolError } from '../../../shared/protocol/resp/error.ts'
import {
  isError,
  type RespValue,
  isPush,
  type RespPush,
} from '../../../shared/protocol/resp/types.ts'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Logger } from '../../foundation/base/log.ts'
import type { Payload } from '../../core/delivery/segment.ts'
import type { PublishSpace } from '../../core/pubsub/registry.ts'
import { CommandBuffer, type Argument, type SentPayload } from './command-buffer.ts'
import {
  explainFailure,
  handshakeCommands,
  noTls,
  readHandshake,
  type LoginDirectives,
  type NodeFacts,
} from './handshake.ts'
import { LinkReader, type LinkValues } from './reader.ts'
import type { PasswordWatch } from './password-watch.ts'
import { Reauthentication, type Ask } from './reauthentication.ts'
import { isMissingScript } from './replies.ts'
import { onAnswer, ReplyQueue, type Reply } from './reply-queue.ts'
import type { Script } from './script.ts'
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
export type DownCause =
  | 'closed'
  | 'silent'
  | 'authority'
  | 'refused'
  | 'protocol'
  | 'fenced'
  | 'lag'

/** Everything that the links of one gateway have in common. */
export interface LinkHost {
  readonly clock: Clock
  readonly log: Logger
  /** 0 to 1. */
  readonly random: () => number
  readonly atEndOfTurn: (callback: () => void) => void
  /** Returns true if subscribers must be written to before more messages are read, and then calls back. */
  readonly backpressure?: ((resume: () => void) => boolean) | undefined
  /** The name of the connections: CLIENT SETNAME. */
  readonly clientName: string
  /** The directives that {@link credentials} come from, for problems. */
  readonly login: LoginDirectives
  readonly database?: number | undefined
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

/** The owner of a connection. */
export interface ConnectionUser extends Partial<Pick<LinkValues, 'message'>> {
  up(facts: NodeFacts): void
  /** All pending replies have been reported as lost. */
  down(cause: DownCause): void
  /** Bytes have arrived, and are about to be handed over. */
  readonly beforeRead?: (() => void) | undefined
  /** Reports whether a push is the reply to the oldest command, as the confirmation of a subscription is. */
  readonly isReply?: (push: RespPush) => boolean
  /** For a user that matches replies itself, because its commands have several: see {@link Connection.send}. */
  readonly unqueued?: Pick<LinkValues, 'value'> & { readonly authenticate: Ask }
  /** The node is not responding after this many seconds without input while it owes a reply. */
  readonly deadlineSeconds?: number
}

/** The deadline counts checks instead of time, which tolerates a stall of this process. */
const CHECK_MS = 1_000
const DEADLINE_SECONDS = 5

/** The first attempt after a link that was up; thousands of gateways must not return at once. */
const FIRST_JITTER_MS = 200
const BACKOFF = { baseMs: 50, maxMs: 1_000 }
/** Longest time from the attempt to the end of the handshake. */
const HANDSHAKE_MS = 5_000

const MAY_NEED_TLS = '; if this port requires TLS, use the rediss scheme'
const MAY_BE_FULL = '; check whether it has reached maxclients'

/**
 * One connection to a node of the upstream, made again whenever it ends: TCP or TLS, HELLO 3 with the login, a look at what the
 * node is, and then commands, whose replies come in their order.
 */
export class Connection {
  readonly role: LinkState['role']
  readonly #host: LinkHost
  readonly #user: ConnectionUser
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
  /** The deadline of the handshake, and then the checks of the reply deadline. */
  #timeout: Timer | undefined
  #handshake: RespValue[] = []
  #stopWatching: (() => void) | undefined
  readonly #commands = new CommandBuffer()
  readonly #replies = new ReplyQueue()
  /** Scripts whose text was sent on this connection. */
  readonly #loaded = new Set<Script>()
  /** See {@link defer}. */
  #deferred: (() => void) | undefined
  #silentChecks = 0
  #isFlushDue = false
  #isPaused = false
  #isResumeDue = false
  #isStopped = false

  constructor(role: LinkState['role'], host: LinkHost, user: ConnectionUser) {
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

  /** Connects to a node, and stays with it. A connection to another one ends. */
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
    if (this.#socket !== undefined || this.#node === undefined) return
    this.#retry?.cancel()
    this.#connect()
  }

  /** Ends the connection, and makes another. */
  disconnect(cause: DownCause, problem: string): void {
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

  /** Sends a command at the end of this event-loop iteration. While the connection is down, the reply is lost at once. */
  ask(reply: Reply, args: readonly Argument[]): void {
    if (!this.#isUp) return reply.lost(false)
    this.send(args)
    this.expect(reply)
  }

  /**
   * Runs a script: by its text until the node has it, and then by its digest. NOSCRIPT is passed on, because a
   * second attempt would run after later calls.
   */
  evaluate(reply: Reply, script: Script, keys: readonly string[], args: readonly string[]): void {
    if (!this.#isUp) return reply.lost(false)
    this.#sendDeferred()
    const isLoaded = this.#loaded.has(script)
    const call = isLoaded ? ['EVALSHA', script.sha] : ['EVAL', script.text]
    this.#loaded.add(script)
    const answered = (value: RespValue): void => {
      if (isError(value)) {
        // A waiting call must not load the script again, or it would overtake the retry of this one.
        this.#sendDeferred()
        if (isMissingScript(value.message)) this.#loaded.clear()
        // It may have been rejected before the node kept its text.
        else if (!isLoaded) this.#loaded.delete(script)
      }
      reply.answered(value)
    }
    const command = call.concat(`${keys.length}`, keys, args)
    this.ask({ answered, lost: (wasSent) => reply.lost(wasSent) }, command)
  }

  /** Makes the next call of a script send its text, so that it cannot get NOSCRIPT. */
  reload(script: Script): void {
    this.#loaded.delete(script)
  }

  /**
   * Reserves the next position for a command that is still growing, on a connection that is up. `send` is called before any other command
   * is added, and at the latest by {@link release}.
   */
  defer(send: () => void): void {
    this.#sendDeferred()
    this.#deferred = send
  }

  /** Sends the deferred command at the end of this event-loop iteration. */
  release(): void {
    if (this.#deferred) this.#flushSoon()
  }

  #sendDeferred(): void {
    const send = this.#deferred
    this.#deferred = undefined
    send?.()
  }

  /** Sends PUBLISH or SPUBLISH on a connection that is up. Call {@link expect} next. */
  publish(
    space: PublishSpace,
    channel: string,
    payload: Payload,
  ): SentPayload & { readonly bytes: number } {
    this.#sendDeferred()
    this.#flushSoon()
    return this.#commands.addPublish(space === 'shard' ? 'SPUBLISH' : 'PUBLISH', channel, payload)
  }

  /** Sends a command without queuing a reply. */
  send(args: readonly Argument[]): void {
    this.#sendDeferred()
    this.#commands.add(args)
    this.#flushSoon()
  }

  /** Queues the reply of the command that was sent last. */
  expect(reply: Reply): void {
    this.#replies.push(reply)
  }

  get pending(): Iterable<Reply> {
    return this.#replies
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    this.#host.atEndOfTurn(() => {
      this.#sendDeferred()
      this.#isFlushDue = false
      this.#flush()
    })
  }

  #flush(): void {
    const chunks = this.#commands.take()
    const socket = this.#socket
    if (socket === undefined || chunks.length === 0) return
    if (chunks.length === 1) {
      socket.write(chunks[0] as Uint8Array)
    } else {
      socket.cork()
      for (const bytes of chunks) socket.write(bytes)
      socket.uncork()
    }
    this.#replies.markSent()
  }

  #value(value: RespValue): void {
    const user = this.#user
    if (user.unqueued) return user.unqueued.value(value)
    if (isPush(value) && user.isReply?.(value) !== true) return
    const reply = this.#replies.shift()
    if (reply) reply.answered(value)
    else this.disconnect('protocol', 'upstream: unexpected reply with no pending command')
  }

  #checkSilence(node: Node): void {
    this.#silentChecks = this.#replies.isEmpty ? 0 : this.#silentChecks + 1
    if (this.#silentChecks <= (this.#user.deadlineSeconds ?? DEADLINE_SECONDS)) return
    const what = this.role === 'sentinel' ? 'the sentinel ' : ''
    this.disconnect('silent', `upstream: ${what}${nodeText(node)} is not responding`)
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
      this.disconnect('refused', (error as Error).message)
      return
    }
    this.#socket = socket
    this.#handshake = []
    const reader = new LinkReader({
      message: (space, source, channel, payload) => {
        if (this.#isUp) this.#user.message?.(space, source, channel, payload)
      },
      value: (value) => {
        if (this.#isUp) this.#value(value)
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
      for (const args of handshakeCommands(this.#host.clientName, credentials, this.#host.database))
        this.#commands.add(args)
      this.#flush()
    })
    // A TLS port drops a plain connection without a reply. At maxclients, the reply is lost in a reset or the TLS handshake.
    const dropHint = (): string =>
      this.#handshake.length > 0 ? '' : (isTls ? '' : MAY_NEED_TLS) + MAY_BE_FULL
    const resume = (): void => {
      if (socket === this.#socket && !this.#isPaused) socket.resume()
    }
    const receive = (chunk: Buffer, isLent: boolean): void => {
      this.#read(socket, () => reader.feed(chunk, isLent))
      // A flood would otherwise leave no time for writing, and fill this process's memory.
      if (this.role === 'subscriber' && this.#isUp && this.#host.backpressure?.(resume))
        socket.pause()
    }
    socket.on('data', (chunk) => receive(chunk, false))
    socket.on('lent', (chunk) => receive(chunk, true))
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (socket !== this.#socket) return
      const hint = error.code === 'ECONNRESET' ? dropHint() : ''
      this.disconnect('closed', explainFailure(error, node) + hint)
    })
    socket.on('close', () => {
      if (socket === this.#socket)
        this.disconnect('closed', `upstream: ${nodeText(node)} closed the connection${dropHint()}`)
    })
    this.#timeout = clock.after(HANDSHAKE_MS, () => {
      const what = waitsForTls ? noTls(node) : `upstream: ${nodeText(node)} is not responding`
      this.disconnect('silent', what)
    })
  }

  #read(socket: LinkSocket, feed: () => void): void {
    if (socket !== this.#socket) return
    this.#silentChecks = 0
    if (this.#isUp) this.#user.beforeRead?.()
    try {
      feed()
    } catch (error) {
      if (!(error instanceof RespProtocolError)) throw error
      const address = this.#node === undefined ? '' : nodeText(this.#node)
      this.disconnect('protocol', `upstream: ${address} sent invalid RESP3: ${error.message}`)
    }
  }

  #shakeHands(value: RespValue, node: Node, credentials: Credentials | undefined): void {
    this.#handshake.push(value)
    const facts = readHandshake(this.#handshake, node, this.#host.login, this.#host.database)
    if (facts === undefined) return
    if (typeof facts === 'string') return this.disconnect('refused', facts)
    const problem = this.#host.problemOf(facts)
    if (problem !== undefined) return this.disconnect('refused', problem)
    this.#timeout?.cancel()
    this.#timeout = this.#host.clock.every(CHECK_MS, () => this.#checkSilence(node))
    this.#isUp = true
    this.#attempt = 0
    this.#problem = this.#logged = undefined
    this.#sinceMs = this.#host.clock.monotonicMs()
    this.#host.log.info({ role: this.role, node: nodeText(node) }, 'upstream connected')
    if (!facts.hasInfo && this.role === 'command') {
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
        ask:
          this.#user.unqueued?.authenticate ??
          ((args, answered) => this.ask(onAnswer(answered), args)),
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
    // Its reply is then lost with the others, as not sent.
    this.#sendDeferred()
    this.#timeout?.cancel()
    this.#stopWatching?.()
    this.#stopWatching = undefined
    const wasUp = this.#isUp
    const socket = this.#socket
    this.#socket = undefined
    this.#reader?.stop()
    this.#reader = undefined
    this.#commands.take()
    this.#loaded.clear()
    socket?.destroy()
    if (wasUp) {
      this.#isUp = false
      this.#sinceMs = this.#host.clock.monotonicMs()
      if (!this.#isStopped)
        this.#host.log.warn(
          { role: this.role, cause, problem: this.#problem },
          'upstream connection lost',
        )
    }
    // Before the listeners, so that the link reconnects even if one of them throws.
    this.#retryLater(wasUp || cause === 'authority')
    if (!wasUp) return
    this.#host.ended(cause)
    this.#replies.loseAll()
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

import type { Client } from '../../access/client/client.ts'
import { loginBytes, tokenSizeAdvice } from '../../foundation/config/issuers.ts'
import { CLOSES, closeWith } from '../../access/client/close.ts'
import type { TransportLimits } from '../../access/client/limits.ts'
import type { PublicLimits } from '../../access/client/public-limits.ts'
import { ClientRates, RATE_DIRECTIVES } from '../../access/client/rates.ts'
import type { Login } from '../../access/auth/login.ts'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Counters } from '../../commands/stats/counters.ts'
import type { Dispatcher } from '../../commands/command/dispatch.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { Flusher } from '../../core/delivery/flusher.ts'
import { shown, type Logger, type PeerLog } from '../../foundation/base/log.ts'
import { ProtocolError } from '../../core/resp/protocol-error.ts'
import type { ParserPool, RequestParser } from '../../core/resp/request-parser.ts'
import type { RoundRobin } from './round-robin.ts'

/** The parts of the core that all connections work with. */
export interface ConnectionHost {
  readonly clock: Clock
  readonly config: Settings
  readonly counters: Counters
  readonly dispatcher: Dispatcher
  readonly flusher: Pick<Flusher, 'hold' | 'answer'>
  readonly limits: TransportLimits
  readonly log: Logger
  readonly login: Login
  readonly peerLog: PeerLog
  readonly publicLimits: PublicLimits
  readonly turns: RoundRobin
}

/** Unparsed bytes that a client may have before it has logged in (Redis 7.4: 1 MB). */
const UNAUTHENTICATED_QUERY_BYTES = 1_048_576

/** Commands of the largest size that a WebSocket may have waiting, mostly between MULTI and EXEC. */
const WEBSOCKET_WAITING_COMMANDS = 16

/** Commands that a WebSocket may send before it has logged in. */
const UNAUTHENTICATED_COMMANDS = 8

/** Less than this part of a budget is counted on from turn to turn, so that a single command needs no end of a turn. */
const CARRIED_PART = 1 / 16

/** Part of its budget that a WebSocket has in a turn that is late. */
const LATE_PART = 1 / 16

/** A client that has nothing more to execute queues behind the greedy only from this part of its budget on. */
const OVERDRAWN_PART = 5 / 4

/** Input of so many bytes, as a power of two, is as much work as a command is at least: it is copied. */
const INPUT_WORK_BITS = 12

/** The socket of a blocked XREAD is read until so many bytes wait behind it. */
const BLOCKED_INPUT_BYTES = 16_384

/** Longest time that the rest of a command on a WebSocket may take to come, in ms: each message starts it anew. */
const UNFINISHED_MS = 10_000

/** Longest time that a client is throttled without a pause, in ms; then it is closed. */
const LONGEST_THROTTLE_MS = 10_000

/**
 * Passes the bytes of one client through the parser to the dispatcher, request by request, until the client is closed.
 *
 * A request whose answer has to wait holds the connection: nothing after it is executed, and nothing more is read. So does a
 * spent budget (`ws-turn-budget`, `tcp-turn-budget`), until the other connections have had their turn.
 */
export class Connection {
  readonly client: Client
  readonly #host: ConnectionHost
  readonly #parsers: ParserPool
  /** Undefined while nothing of its input is left. */
  #ownParser: RequestParser | undefined
  /** Its client waits for its next turn. */
  #hasYielded = false
  /** Its budget is renewed at the end of this turn. */
  #isRenewing = false
  #bytesBeforeLogin = 0
  #commandsBeforeLogin = 0
  /** Outlives a login, so that RESET and AUTH earn no new burst. */
  #rates: ClientRates | undefined
  /** Ends a WebSocket whose command stays unfinished. */
  #unfinished: Timer | undefined

  /** @param login Of the upgrade: nothing is executed before it settles. */
  constructor(
    client: Client,
    parsers: ParserPool,
    host: ConnectionHost,
    login: Promise<void> | undefined,
  ) {
    this.client = client
    this.#host = host
    this.#parsers = parsers
    if (login) this.#holdFor(login)
  }

  /** No getter: V8 11 calls a private one through its runtime. */
  #parser(): RequestParser {
    return (this.#ownParser ??= this.#parsers.take())
  }

  /** Gives the parser back if it is done with. A command that waits may still read its request. */
  #releaseParser(): void {
    const parser = this.#ownParser
    if (parser === undefined || this.client.isWaiting || !parser.isEmpty) return
    this.#ownParser = undefined
    this.#parsers.give(parser)
  }

  /** Executes nothing until `done` is settled. */
  #holdFor(done: Promise<void>): void {
    this.#hold()
    done.then(
      () => {
        if (!this.#throttle()) this.#release()
      },
      (error: unknown) => this.#failed(error),
    )
  }

  /**
   * Takes bytes from the peer, cut anywhere. They are never changed afterwards.
   *
   * @param isText A text message of a WebSocket, whose end also ends an inline command.
   */
  receive(chunk: Buffer, isText = false): void {
    if (!this.#admits(chunk)) return
    this.#saveIfLate()
    if (isText) this.#parser().feedText(chunk)
    else this.#parser().feed(chunk)
    if (!this.client.isWaiting) this.#process()
    this.#afterInput()
  }

  #afterInput(): void {
    if (this.client.closed) return
    // What has come may hold no whole command.
    if (!this.client.isWaiting) this.#throttle()
    else if (this.#parser().pendingBytes > BLOCKED_INPUT_BYTES) this.client.output.sink.pause()
    if (this.client.closed) return
    this.#settle()
    this.#watchUnfinished()
    this.#releaseParser()
  }

  /**
   * Takes bytes from the peer, cut anywhere, that may be overwritten as soon as this returns. They are all that can be read
   * from it now, so it is answered at once.
   *
   * @param isLast Of this turn of the event loop: its budget is renewed now, which saves a callback at the end of the turn.
   */
  receiveLent(chunk: Buffer, isLast = false): void {
    if (!this.#admits(chunk)) return
    if (this.client.isWebSocket) this.#saveIfLate()
    const { flusher } = this.#host
    flusher.hold()
    try {
      const parser = this.#parser()
      parser.lend(chunk)
      if (!this.client.isWaiting) this.#process()
      parser.keep(this.client.isWaiting && !this.#hasYielded)
      if (isLast && !this.client.isWaiting) this.client.work = 0
      this.#afterInput()
    } finally {
      flusher.answer(this.client.lastHeardMs)
    }
  }

  /** Hundreds of WebSockets that are read in one turn, each with its whole budget, would keep a single command waiting. */
  #saveIfLate(): void {
    const { client } = this
    const { turnBudget } = client.limits
    if (this.#host.turns.isLate(client.lastHeardMs) && turnBudget !== Infinity)
      client.work = Math.max(client.work, turnBudget * (1 - LATE_PART))
  }

  /** Begins a new budget, unless it waits for its turn. */
  renewBudget(): void {
    this.#isRenewing = false
    if (!this.#hasYielded) this.client.work = 0
  }

  /** Goes on with the input that waited, after the other connections. */
  takeTurn(): void {
    this.client.work = 0
    this.#hasYielded = false
    const { clock, flusher } = this.#host
    flusher.hold()
    try {
      this.#release()
      if (!this.client.closed) this.#settle()
      this.#releaseParser()
    } finally {
      flusher.answer(clock.monotonicMs())
    }
  }

  /** Counts received bytes. @returns False if it is not to be parsed. */
  #admits(chunk: Buffer): boolean {
    const { client } = this
    if (client.closed) return false
    client.bytesIn += chunk.length
    client.work += 1 + (chunk.length >> INPUT_WORK_BITS)
    this.#host.counters.bytesIn += chunk.length
    this.#host.counters.reads++
    const nowMs = this.#host.clock.monotonicMs()
    client.lastHeardMs = nowMs
    this.#selectRates()
    client.rates?.countInput(chunk.length, nowMs)
    this.#host.dispatcher.startBatch(nowMs)
    if (client.isWebSocket && !client.authenticated) {
      this.#bytesBeforeLogin += chunk.length
      if (this.#bytesBeforeLogin > loginBytes(this.#host.config)) {
        client.close(closeWith(CLOSES.notLoggedIn, { text: tokenSizeAdvice(this.#host.config) }))
        return false
      }
    }
    // An argument that is larger than the query buffer must not become a command by its last bytes.
    const large = this.#parser().argumentBytesAfter(chunk.length)
    return large === 0 || this.#fits(large)
  }

  /** Over RESP, the rates depend on the login, which any command of a pipeline can change. */
  #selectRates(): void {
    const { client } = this
    if (!client.isWebSocket && client.identity.token === undefined) {
      client.rates = undefined
      return
    }
    const { clock, limits, publicLimits } = this.#host
    const rates = client.isWebSocket ? limits.webSocketRates : limits.tcpTokenRates
    if (!rates.anyRate) return
    client.rates = this.#rates ??= new ClientRates(rates, clock.monotonicMs(), publicLimits, {
      id: client.id,
      address: client.origin.address,
    })
  }

  /** The peer sends nothing more. Its requests are still answered. */
  peerEnded(): void {
    this.client.hasEnded = true
    this.client.blocked?.end(false)
    if (!this.client.isWaiting) this.#endInput()
  }

  /** Closes the client, once the upstream has answered the messages that it sent. */
  #endInput(): void {
    const { inFlight } = this.client
    if (inFlight !== undefined && inFlight.count > 0) this.#holdFor(inFlight.none())
    else this.client.close(CLOSES.peerEnded)
  }

  /** The peer has closed the connection on purpose. Messages behind one that waits for its hook are still published. */
  peerLeft(): void {
    if (!this.client.awaitsHook || this.client.closed) return this.peerClosed()
    this.client.outliveSocket()
    this.peerEnded()
  }

  /** The connection is gone. */
  peerClosed(): void {
    this.#unfinished?.cancel()
    this.client.peerClosed()
  }

  #process(): void {
    const { client } = this
    const { dispatcher } = this.#host
    const parser = this.#parser()
    while (!client.closed) {
      const { turnBudget } = client.limits
      if (
        client.work >= turnBudget &&
        (parser.hasRest || client.work >= turnBudget * OVERDRAWN_PART)
      ) {
        this.#yield()
        return
      }
      if (client.authenticated) this.#bytesBeforeLogin = this.#commandsBeforeLogin = 0
      parser.unauthenticated = this.#isStranger()
      let found: boolean
      try {
        found = parser.next()
      } catch (error) {
        this.#refuseBytes(error)
        return
      }
      if (!found) return
      if (parser.unauthenticated && client.isWebSocket && this.#isOneTooMany()) return
      this.#selectRates()
      let waiting: Promise<void> | undefined
      try {
        waiting = dispatcher.execute(client, parser)
      } catch (error) {
        this.#failed(error)
        return
      }
      if (waiting) {
        this.#holdFor(waiting)
        return
      }
      if (client.rates !== undefined && this.#throttle()) return
    }
  }

  /** It has to log in, and has not. */
  #isStranger(): boolean {
    return !this.client.authenticated && this.#host.login.isRequired(this.client)
  }

  /**
   * Throttles a client that is above one of its rates, and closes a WebSocket that does not slow down. A Redis client would only
   * reconnect and send everything again.
   *
   * @returns False if it keeps to them.
   */
  #throttle(): boolean {
    const { client } = this
    const { rates } = client
    if (rates === undefined || client.closed) return false
    const nowMs = this.#host.clock.monotonicMs()
    const waitMs = rates.waitMs(nowMs)
    if (waitMs === 0) {
      rates.throttledSinceMs = undefined
      return false
    }
    rates.throttledSinceMs ??= nowMs
    const throttledMs = client.isWebSocket ? nowMs - rates.throttledSinceMs : 0
    if (throttledMs > LONGEST_THROTTLE_MS) {
      const excess = rates.worst(nowMs)
      const directive = RATE_DIRECTIVES[excess]
      const { id, address } = client.origin
      this.#host.peerLog.write('closedTooFast', () => ({ directive, id, address }))
      const text = `too many ${excess} (${directive})`
      client.close(closeWith(CLOSES.tooFast, { text, retryMs: LONGEST_THROTTLE_MS }))
      return true
    }
    this.#hold()
    const restMs = Math.min(waitMs, LONGEST_THROTTLE_MS - throttledMs + 1)
    this.#host.clock.after(Math.ceil(restMs), () => this.#endThrottle())
    return true
  }

  #endThrottle(): void {
    const nowMs = this.#host.clock.monotonicMs()
    const isOver = this.client.closed || this.client.rates?.waitMs(nowMs) === 0
    if (isOver) this.#release()
    else if (!this.#throttle()) this.#release()
  }

  #isOneTooMany(): boolean {
    this.#commandsBeforeLogin++
    if (this.#commandsBeforeLogin <= UNAUTHENTICATED_COMMANDS) return false
    this.client.close(CLOSES.notLoggedIn)
    return true
  }

  /** Lets the other connections go first. */
  #yield(): void {
    this.#hasYielded = true
    this.#host.counters.turnsYielded++
    this.#hold()
    this.#host.turns.add(this)
  }

  /** Has the budget renewed if some of it is spent, and closes a client that has too much waiting. */
  #settle(): void {
    const { work, limits } = this.client
    if (work >= limits.turnBudget * CARRIED_PART && !this.#isRenewing && !this.#hasYielded) {
      this.#isRenewing = true
      this.#host.turns.renew(this)
    }
    this.#checkQueryBuffer()
  }

  #hold(): void {
    this.client.isWaiting = true
    if (this.client.blocked === undefined) this.client.output.sink.pause()
  }

  #release(): void {
    this.client.isWaiting = false
    if (this.client.closed) return
    this.#host.dispatcher.startBatch(this.#host.clock.monotonicMs())
    this.#process()
    if (this.client.isWaiting || this.client.closed) return
    this.#checkQueryBuffer()
    if (this.client.closed) return
    if (this.client.hasEnded) this.#endInput()
    else this.client.output.sink.resume()
    this.#watchUnfinished()
    this.#releaseParser()
  }

  /** Gives a WebSocket with an unfinished command ten seconds for the rest of it. What is held has all the time it needs. */
  #watchUnfinished(): void {
    if (this.#unfinished !== undefined) {
      this.#unfinished.cancel()
      this.#unfinished = undefined
    }
    if (!this.#parser().isUnfinished || this.client.isWaiting || !this.client.isWebSocket) return
    this.#unfinished = this.#host.clock.after(UNFINISHED_MS, () => {
      this.#unfinished = undefined
      if (this.client.closed) return
      this.#refuseBytes(new ProtocolError('incomplete command: the last line must end with CRLF'))
    })
  }

  #checkQueryBuffer(): void {
    const pending = this.#parser().pendingBytes
    this.client.queryBytes = pending
    if (pending === 0 && this.client.transaction === undefined) return
    // As in Redis, whose query buffer an argument leaves when it is whole. What a command has so far is limited apart.
    const finished = this.#parser().finishedBytes
    if (this.#fits(pending - finished)) this.#fits(finished, 0)
  }

  /**
   * Closes a client that has more waiting than it may.
   *
   * @param queued Bytes of commands that wait for EXEC, which count as in Redis.
   */
  #fits(bytes: number, queued = this.client.transaction?.bytes ?? 0): boolean {
    const { client } = this
    const limit = this.#isStranger()
      ? UNAUTHENTICATED_QUERY_BYTES
      : this.#host.limits.connections.queryBufferBytes
    const most = client.isWebSocket
      ? Math.min(limit, this.#parsers.limits.maxCommandBytes * WEBSOCKET_WAITING_COMMANDS)
      : limit
    if (bytes + queued <= most) return true
    this.#host.counters.queryBufferDisconnections++
    client.close(client.isWebSocket ? CLOSES.backlogTooLarge : CLOSES.queryBuffer)
    return false
  }

  /** Ends the connection after a command has thrown, which none may. No other connection is affected. */
  #failed(error: unknown): void {
    const { id, lastCommand: command } = this.client
    this.#host.log.error({ err: error, id, command }, 'command failed with an internal error')
    this.client.close(CLOSES.serverError)
    this.client.output.terminate()
  }

  /** Answers bytes that are not RESP, and ends the connection. */
  #refuseBytes(error: unknown): void {
    const { client } = this
    if (!(error instanceof ProtocolError)) throw error
    const { config, peerLog } = this.#host
    const isCrossProtocol = error.kind === 'cross-protocol'
    peerLog.write(isCrossProtocol ? 'crossProtocol' : 'protocolError', () => ({
      id: client.id,
      address: client.origin.address,
      reason: shown(error.message, config.boolean('hide-user-data-from-log')),
    }))
    if (isCrossProtocol) {
      client.close(CLOSES.crossProtocol)
      return
    }
    this.#host.dispatcher.fail(client, `ERR Protocol error: ${error.message}`)
    const cause = error.kind === 'too-large' ? CLOSES.requestTooLarge : CLOSES.protocolError
    client.close(closeWith(cause, { text: error.message }))
  }
}

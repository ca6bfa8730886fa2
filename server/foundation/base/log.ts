import { pino, stdTimeFunctions, type DestinationStream, type Logger as PinoLogger } from 'pino'
import { utf8Length } from '../../../shared/base/bytes.ts'
import { escapeInvisible } from '../../../shared/base/words.ts'
import type { Clock } from './clock.ts'
import { LogFile, LogWriter, standardStream } from './log-file.ts'

/** The server's log: pino, JSON lines. */
export type Logger = PinoLogger & {
  /** Lines dropped since the start. Absent from a logger that an embedding application supplies. */
  readonly droppedLines?: () => number
}

/** Redis' `loglevel` in pino's words. */
const LEVELS = {
  debug: 'trace',
  verbose: 'debug',
  notice: 'info',
  warning: 'warn',
  nothing: 'silent',
} as const

/** The words of the directive `loglevel`. */
type LogLevel = keyof typeof LEVELS

/** A log that was opened by its name. */
export interface OpenLog {
  readonly log: Logger
  /** Opens its file anew, as after a rotation; on standard output it does nothing. */
  readonly reopen: () => void
  /** Writes text to standard output without blocking. */
  readonly print: (text: string) => void
  /** Writes what is still queued before the process exits; the wait for a slow reader is bounded. */
  readonly flush: () => void
}

/**
 * Opens the log.
 *
 * @param file Path; empty for standard output.
 * @throws The system's error if the file cannot be opened.
 */
export function openLog(level: LogLevel, file: string, clock: Clock): OpenLog {
  const logFile = file === '' ? undefined : new LogFile(file, clock)
  const stderr = new LogWriter(standardStream('stderr'), clock)
  const writer = new LogWriter(logFile ?? standardStream('stdout'), clock, {
    failed: (error) =>
      stderr.write(`${file || 'standard output'} cannot be written: ${String(error)}\n`),
    recovered: (dropped) =>
      log.warn({ dropped }, 'log lines were dropped: the log destination did not accept them'),
  })
  const log = Object.assign(logTo(level, writer), { droppedLines: () => writer.dropped })
  let stdout = logFile ? undefined : writer
  const print = (text: string): void => {
    stdout ??= new LogWriter(standardStream('stdout'), clock)
    stdout.write(text)
  }
  const reopen = (): void => {
    try {
      logFile?.reopen()
    } catch (error) {
      log.error({ err: error }, 'cannot reopen logfile; still writing to the previous file')
    }
  }
  const flush = (): void => {
    for (const each of new Set([writer, stdout, stderr])) each?.flush()
  }
  return { log, reopen, print, flush }
}

/** Writes text to standard error, with a bounded wait for a slow reader. */
export function printBeforeExit(text: string, clock: Clock): void {
  const stderr = new LogWriter(standardStream('stderr'), clock)
  stderr.write(text)
  stderr.flush()
}

/** A log that writes its lines to `stream`, with every text of a field {@link shown}. */
export function logTo(level: LogLevel, stream: DestinationStream): Logger {
  const options = {
    level: LEVELS[level],
    base: null,
    timestamp: stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }), log: shownFields },
  }
  return pino(options, stream)
}

/** Changes the level of the log. */
export function setLogLevel(log: Logger, level: LogLevel): void {
  log.level = LEVELS[level]
}

/** A log that writes nothing. */
export function silentLog(): Logger {
  // pino's default destination would add an exit listener to an embedding application's process.
  return logTo('nothing', { write: () => {} })
}

/** Most bytes of a text in a log line, its mark included. */
const SHOWN_BYTES = 256

/** Ends a text that was cut. */
const CUT_MARK = '…'

/** Replaces a peer's words in the log under `hide-user-data-from-log`. */
const HIDDEN = '(hidden)'

/**
 * A text for the log: controls escaped, cut to 256 bytes of UTF-8 with a mark. Applied twice it changes nothing more.
 *
 * @param isHidden The directive `hide-user-data-from-log`.
 */
export function shown(text: string, isHidden = false): string {
  if (isHidden) return HIDDEN
  const escaped = escapeInvisible(text.slice(0, SHOWN_BYTES + 1))
  if (utf8Length(escaped) <= SHOWN_BYTES) return escaped
  let kept = ''
  let bytes = utf8Length(CUT_MARK)
  for (const character of escaped) {
    bytes += utf8Length(character)
    if (bytes > SHOWN_BYTES) break
    kept += character
  }
  return kept + CUT_MARK
}

/** The fields of a line with their texts {@link shown}. Errors stay as they are: they are the server's own. */
function shownFields(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const result: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(fields)) {
    if (typeof value === 'string') result[name] = shown(value)
    else if (Array.isArray(value)) result[name] = value.map(shownItem)
    else result[name] = value
  }
  return result
}

function shownItem(item: unknown): unknown {
  return typeof item === 'string' ? shown(item) : item
}

/** A kind of line that peers can cause: its level, and its text. */
interface PeerLine {
  readonly level: 'warn' | 'info' | 'debug'
  readonly text: string
  /** The directives to check. They become a field of the line, as in other warnings that a directive can remedy. */
  readonly directives?: readonly string[]
}

/**
 * Every line that a peer can cause, by kind. What administrators do, revocations and failures of the server itself are
 * never left out, so they are written to the {@link Logger}.
 */
export const PEER_LINES = {
  connectionRejected: { level: 'debug', text: 'connection rejected' },
  connectionLimit: {
    level: 'warn',
    text: 'connection rejected: too many connections in total (maxclients) or from one IP address (ws-max-connections-per-ip, tcp-max-connections-per-ip)',
    directives: ['maxclients', 'ws-max-connections-per-ip', 'tcp-max-connections-per-ip'],
  },
  guestEvicted: {
    level: 'warn',
    text: 'guest disconnected: maxclients is reached, and other clients go first',
    directives: ['maxclients'],
  },
  notReady: { level: 'warn', text: 'a health check failed: the server is not ready' },
  grantOmitted: {
    level: 'warn',
    text: 'a literal grant is omitted: a channel name must have 1 to 256 bytes, without whitespace or control characters',
  },
  loginsPaused: {
    level: 'warn',
    text: 'token logins are paused: to resume them, turn the ceiling on or create it again with ACL SETUSER',
  },
  connectionRate: {
    level: 'warn',
    text: 'connections rejected: connection rate limit exceeded for one IP address (http-connection-rate-per-ip, tcp-connection-rate-per-ip)',
    directives: ['http-connection-rate-per-ip', 'tcp-connection-rate-per-ip'],
  },
  limited: { level: 'warn', text: 'client throttled or rejected: it exceeds a limit' },
  closedTooFast: { level: 'warn', text: 'client closed: it kept exceeding a rate limit' },
  commandTooLarge: {
    level: 'warn',
    text: 'client closed: its input exceeds ws-max-payload or ws-max-arguments',
    directives: ['ws-max-payload', 'ws-max-arguments'],
  },
  bodyTooLarge: {
    level: 'warn',
    text: 'request rejected: its body exceeds http-max-payload',
    directives: ['http-max-payload'],
  },
  tooLargeForHistory: {
    level: 'warn',
    text: 'message not kept: it exceeds the bytes of its history rule, so followers get a gap and late subscribers miss it',
  },
  sharedAddress: {
    level: 'warn',
    text: 'many connections come from one address. If it is your proxy, its X-Forwarded-For is missing or not trusted, and clients will be rejected at ws-max-connections-per-ip',
    directives: ['ws-max-connections-per-ip'],
  },
  proxyHeader: {
    level: 'warn',
    text: 'connection rejected: no PROXY header from a trusted proxy (proxy-protocol, trusted-proxies)',
    directives: ['proxy-protocol', 'trusted-proxies'],
  },
  handshakeFailed: { level: 'debug', text: 'TLS handshake failed' },
  originRefused: {
    level: 'warn',
    text: 'origin rejected; add it to ws-allowed-origins, or with --platform to RESPCAST_ORIGINS',
    directives: ['ws-allowed-origins'],
  },
  adminOriginRefused: {
    level: 'warn',
    text: 'origin rejected on admin-port, which allows only its own origin; connect pages to http-port',
    directives: ['admin-port', 'http-port'],
  },
  listenerUndeclared: {
    level: 'warn',
    text: 'WebSocket rejected: it arrived on a public interface, but http-bind allows only loopback',
    directives: ['http-bind'],
  },
  crossProtocol: {
    level: 'warn',
    text: 'received HTTP, TLS or a PROXY header on a RESP port: possible cross-protocol attack from a web page, or a proxy that needs proxy-protocol yes',
    directives: ['proxy-protocol'],
  },
  protocolError: { level: 'debug', text: 'protocol error' },
  tokenAccepted: { level: 'debug', text: 'token accepted' },
  tokenRefused: { level: 'info', text: 'token rejected' },
  issuerClock: {
    level: 'warn',
    text: "a token is from the future: its issuer's clock is ahead by more than jwt-leeway. Synchronize the clocks of the application, this server and its upstream",
    directives: ['jwt-leeway'],
  },
  operationWarning: { level: 'warn', text: 'a call of the backend API got a warning' },
  unknownRole: { level: 'warn', text: 'token has an unknown role, which grants nothing' },
  noGrants: { level: 'warn', text: 'token has no role and grants no channels' },
  ceilingDenied: { level: 'warn', text: 'a ceiling denies a channel that the token grants' },
  passwordAuthOff: {
    level: 'warn',
    text: 'login rejected: the password is correct, but the public listener accepts only tokens; set ws-password-auth yes to allow passwords',
    directives: ['ws-password-auth'],
  },
  notApiUser: {
    level: 'warn',
    text: 'login rejected: the password is correct, but http-api-users does not list this user; use the admin listener',
    directives: ['http-api-users'],
  },
  notAdminUser: {
    level: 'warn',
    text: 'login rejected: the password is correct, but http-admin-users does not list this user',
    directives: ['http-admin-users'],
  },
  failedLogins: {
    level: 'warn',
    text: 'many failed logins from one address; further failures are delayed by auth-failure-delay',
    directives: ['auth-failure-delay'],
  },
  outputLimit: { level: 'warn', text: 'client closed for overcoming of output buffer limits' },
  noPong: { level: 'info', text: 'subscriber closed: no reply to a ping within ws-pong-timeout' },
  evicted: { level: 'info', text: 'evicting client' },
  upstreamRefusesPublish: { level: 'warn', text: 'the upstream rejected a publish' },
  upstreamMemory: {
    level: 'warn',
    text: 'command rejected: the upstream is nearly full. Guests are rejected first. If this is no flood, raise its maxmemory',
  },
  guestHistory: {
    level: 'warn',
    text: "publish rejected: guests' messages fill a tenth of history-max-memory. If this is no flood, raise it, or lower the rule's age",
    directives: ['history-max-memory'],
  },
  largePublishLost: {
    level: 'warn',
    text: 'the upstream connection ended during a large publish: check proto-max-bulk-len and client-query-buffer-limit on the upstream',
  },
  upstreamRefusesSubscription: { level: 'warn', text: 'the upstream rejected a subscription' },
  patternsWidened: {
    level: 'warn',
    text: 'upstream-max-covers: widening of upstream patterns started or stopped',
    directives: ['upstream-max-covers'],
  },
  backlogSkipped: {
    level: 'warn',
    text: 'upstream-max-lag: skipped a backlog; subscribers get a gap',
    directives: ['upstream-max-lag'],
  },
  hookFailed: { level: 'warn', text: 'publish hook failed; the message was not published' },
  hookGaveUp: {
    level: 'warn',
    text: 'publish hook failed because of one message, which was rejected',
  },
  invalidText: { level: 'warn', text: 'a message of the application was not published' },
  hookLate: {
    level: 'warn',
    text: 'publish hook added late: until now, token sessions could publish without it; call onPublish directly after registering the plugin, or after attach',
  },
  outboxSetAside: {
    level: 'warn',
    text: 'an invalid call of the outbox was set aside in respcast.dead_letters',
  },
  outboxNotDurable: {
    level: 'warn',
    text: 'a revocation of the outbox applies, but is not durable: the disk failed, or upstream-durability is not met',
  },
  outboxSplit: {
    level: 'warn',
    text: "another server takes calls from the outbox, and this server's pages do not get them. Give all servers the same upstream",
    directives: ['upstream'],
  },
  dataCommand: { level: 'info', text: 'data command' },
  auditFailed: { level: 'warn', text: 'a command could not be written to its audit log' },
  clientClosed: { level: 'debug', text: 'client closed' },
} as const satisfies Record<string, PeerLine>

/** One of {@link PEER_LINES}. */
type PeerLineName = keyof typeof PEER_LINES

/** Warnings that the traffic exceeds the rate that a limit sustains, so that something is lost early. */
export const LOSS_LINES = {
  history: {
    text: 'history evicted before its age: history-max-memory is full, and a channel lasts only keptSeconds after its last message. Raise it, or lower the limits of the rules',
    directives: ['history-max-memory'],
  },
  publishIds: {
    text: 'publish ids evicted early: a retry after keptSeconds is delivered again. Raise publish-max-ids and publish-max-ids-per-user to the ids per second times http-idempotency-window',
    directives: ['publish-max-ids', 'publish-max-ids-per-user'],
  },
  audit: {
    text: 'audit entries deleted within a day: after its rotation, the log covers only keptSeconds. Raise token-audit-max, or ship the file elsewhere',
    directives: ['token-audit-max'],
  },
  graces: {
    text: 'members leave after keptSeconds instead of presence-grace: too many are in their grace period. Lower presence-grace, or add gateways',
    directives: ['presence-grace'],
  },
  sessionEvents: {
    text: 'session events dropped: upstream-max-in-flight is reached. Raise it, or reduce the load on the upstream',
    directives: ['upstream-max-in-flight'],
  },
} as const satisfies Record<string, Omit<PeerLine, 'level'>>

/** Such a loss lasts as long as the traffic, so its warning is repeated only this often. */
const LOSS_REPEAT_MS = 3_600_000

/** An age as the field `keptSeconds` of {@link LOSS_LINES}, to a tenth of a second. */
export function keptSecondsOf(ageMs: number): number {
  return Math.max(0, Math.round(ageMs / 100) / 10)
}

/** The fields of a line that a peer causes. */
export type PeerFields = Readonly<Record<string, string | number | undefined>>

/** Most lines of one kind in a period. */
const LINES = 10

/** The first period of a kind, in ms; and the period after one that left lines out. */
const PERIOD_MS = 1_000
const FLOOD_PERIOD_MS = 10_000

/** What is known of a kind in its current period. */
interface Period {
  /** Monotonic milliseconds. */
  startMs: number
  lengthMs: number
  written: number
  leftOut: number
}

/** What a {@link PeerLog} writes to. A Fastify application's logger is enough. */
export type LineLog = Record<PeerLine['level'], PlainLog['warn']> &
  Partial<Pick<Logger, 'isLevelEnabled'>>

/**
 * The lines that peers cause, sampled by kind: ten in a second, and while there are more, ten in every ten seconds. A
 * period that left lines out ends with one line that says how many.
 */
export class PeerLog {
  readonly #log: LineLog
  readonly #clock: Clock
  readonly #periods = new Map<PeerLineName, Period>()
  /** By the name and subject of a loss: the monotonic time from which it is logged again. */
  readonly #lossDueMs = new Map<string, number>()

  constructor(log: LineLog, clock: Clock) {
    this.#log = log
    this.#clock = clock
  }

  /** @param fields Called only if the line is written. */
  write(name: PeerLineName, fields: () => PeerFields): void {
    const { level, text, directives }: PeerLine = PEER_LINES[name]
    if (this.#log.isLevelEnabled?.(level) === false) return
    const period = this.#periodOf(name)
    if (period.written < LINES) {
      period.written++
      this.#log[level]({ ...shownFields(fields()), ...(directives && { directives }) }, text)
    } else if (period.leftOut++ === 0) {
      const restMs = period.startMs + period.lengthMs - this.#clock.monotonicMs()
      this.#clock.after(restMs, () => this.#end(name, period))
    }
  }

  /**
   * Writes one of {@link LOSS_LINES}, at most once an hour.
   *
   * @param subject Each is throttled separately. It must not come from a client.
   */
  warnOfLoss(name: keyof typeof LOSS_LINES, fields: () => PeerFields, subject = ''): void {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs < (this.#lossDueMs.get(name + subject) ?? -Infinity)) return
    this.#lossDueMs.set(name + subject, nowMs + LOSS_REPEAT_MS)
    const { text, directives } = LOSS_LINES[name]
    this.#log.warn({ ...shownFields(fields()), directives }, text)
  }

  /** Says what was left out until now: the server stops. */
  flush(): void {
    for (const [name, period] of this.#periods) this.#end(name, period)
  }

  #periodOf(name: PeerLineName): Period {
    const nowMs = this.#clock.monotonicMs()
    const current = this.#periods.get(name)
    const isOver = !current || nowMs >= current.startMs + current.lengthMs
    // A period that left lines out ends by its timer, however late that is.
    if (current && (!isOver || current.leftOut > 0)) return current
    return this.#begin(name, PERIOD_MS)
  }

  #begin(name: PeerLineName, lengthMs: number): Period {
    const period = { startMs: this.#clock.monotonicMs(), lengthMs, written: 0, leftOut: 0 }
    this.#periods.set(name, period)
    return period
  }

  #end(name: PeerLineName, period: Period): void {
    const { leftOut, startMs } = period
    if (leftOut === 0) return
    period.leftOut = 0
    const { level, text } = PEER_LINES[name]
    const seconds = Math.round((this.#clock.monotonicMs() - startMs) / 100) / 10
    this.#log[level]({ like: text, leftOut, seconds }, 'similar log lines were suppressed')
    this.#begin(name, FLOOD_PERIOD_MS)
  }
}

/** The least that a stand-in for a logger has to offer. */
export type PlainLog = Record<'info' | 'warn' | 'error', (fields: object, text: string) => void>

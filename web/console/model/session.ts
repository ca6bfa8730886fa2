import { computed, signal } from '@preact/signals'
import type { ReadonlySignal } from '@preact/signals'
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { connectByPassword, type PasswordClient } from '../../client/password-client.ts'
import { ConnectionError, RespcastError } from '../../client/index.ts'
import type { ConnectionState } from '../../client/index.ts'
import { aclName, DeniedError, Permissions, readDenied } from './access/permissions.ts'
import { CommandLog } from './command-log.ts'
import type { CommandSource } from './command-log.ts'
import { commandText, hiddenReply } from './commands.ts'
import type { Command } from './commands.ts'
import { Fleet } from './fleet.ts'
import { fetchJson } from './http.ts'
import { GatewayWatch, readGateways } from './monitor/gateways.ts'
import type { WatchedGateway } from './monitor/gateways.ts'
import { ActionError, causeText, messageOf } from './errors.ts'
import { replyText } from './reply.ts'
import { History } from './monitor/history.ts'
import { Sampler } from './monitor/sampler.ts'
import type { Tail } from './tail.ts'
import { renewTicket, revokeTicket } from './ticket.ts'
import type { SavedLogin } from './ticket.ts'

/** Time limit of a reply: the server drops replies over `ws-max-message-out`. Milliseconds. */
const REPLY_TIMEOUT_MS = 20_000

/** After this time without any reply, the views are marked as out of date. Milliseconds. */
const SILENCE_MS = 5_000

/** Interval at which the user's permissions are loaded again. Milliseconds. */
const PERMISSIONS_MS = 15_000

/** A user with a password, or with a ticket in its place. */
type Credentials = { readonly user: string; readonly password: string } | SavedLogin

/** Shown when the server rejects the saved ticket. */
export const SESSION_EXPIRED = 'Your session has expired. Log in again.'

/**
 * The session of an operator: one connection, and everything that depends on it. Every command of the page goes through
 * {@link send} and is recorded in {@link log}.
 */
export class Session {
  readonly user: string
  readonly client: PasswordClient
  readonly log = new CommandLog()
  readonly fleet: Fleet
  readonly sampler: Sampler
  /** Made by `tailOf`, so that the first view does not load its code. */
  readonly tail = signal<Tail | undefined>(undefined)
  readonly history = new History()
  readonly permissions: Permissions
  /** Contents of forms, see `useDraft`. */
  readonly drafts = new Map<string, unknown>()
  /** Counts the logins of the connection. The server may have restarted between two. */
  readonly logins = signal(0)
  /** Set while the server is unreachable or silent: the cause, and the time of its last reply. */
  readonly outage = computed(() => {
    const isOnline = this.#state.value.status === 'online'
    if (isOnline && !this.#isSilent.value) return undefined
    const cause = isOnline ? 'The server is not responding' : 'The console is not connected'
    return { cause, sinceMs: this.#repliedAtMs }
  })
  readonly #isSilent = signal(false)
  #repliedAtMs = Date.now()
  readonly #permissionsTimer = setInterval(() => void this.loadPermissions(), PERMISSIONS_MS)
  readonly #gateways = new GatewayWatch()
  readonly #state = signal<ConnectionState>({ status: 'connecting' })
  readonly #hasTicketOnly: boolean
  #hasEnded = false

  constructor(url: string, credentials: Credentials) {
    const { user } = credentials
    const password = 'ticket' in credentials ? credentials.ticket : credentials.password
    this.#hasTicketOnly = 'ticket' in credentials
    this.user = user
    this.permissions = new Permissions(user)
    this.client = connectByPassword(url, { user, password }, { maxMs: 5_000 })
    this.fleet = new Fleet((command, source) => this.send(command, source), this.permissions)
    this.sampler = new Sampler((command) => this.send(command, 'refresh'), this.fleet)
    this.#noteLogin()
    this.client.on('state', (state) => {
      if (state.status === 'connecting') this.#noteLogin()
      if (state.status !== 'online') this.history.clear()
      this.#state.value = state
      if (state.status !== 'online') return
      this.#noteReply()
      if (this.logins.value++ > 0) void this.loadPermissions()
    })
    // Without a listener they would be uncaught errors. Each caller gets its own anyway.
    this.client.on('error', () => undefined)
  }

  get state(): ReadonlySignal<ConnectionState> {
    return this.#state
  }

  /** The server has rejected the ticket, and the page has no password to fall back on. */
  get isExpired(): boolean {
    const state = this.#state.value
    return this.#hasTicketOnly && state.status === 'denied' && state.cause.name === 'wrong-password'
  }

  /** The server's time at the last sample, or the browser's without one. It is for display, never for a cutoff. */
  get nowMs(): number {
    const microseconds = this.sampler.fields.value.get('server_time_usec')
    return microseconds === undefined ? Date.now() : Number(microseconds) / 1000
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /**
   * Sends a command.
   *
   * @throws {RespcastError} `ReplyError` for an error reply, `ConnectionError` where there is no connection or no answer.
   * @throws {DeniedError} The user may not run it. It is not sent, so that the console does not fill the log of refusals.
   */
  async send(command: Command, source: CommandSource = 'user'): Promise<RespValue> {
    const reply = this.#call(command)
    return this.#settle(reply, this.log.begin(commandText(command), source), hiddenReply(command))
  }

  /** Asks which commands the user may not run, and which gateways there are. If that fails, refusals tell the same one by one. */
  async loadPermissions(): Promise<void> {
    const reply = await this.send(['RESPCAST', 'DENIED'], 'refresh').catch(() => undefined)
    if (reply) this.permissions.replace(readDenied(reply))
    await this.loadGateways('refresh').catch(() => undefined)
  }

  /**
   * Sends several commands of one kind at once, with one log entry for all.
   *
   * @throws {RespcastError} As {@link send}, for the first that fails.
   */
  async sendAll(
    commands: readonly Command[],
    source: CommandSource = 'user',
  ): Promise<readonly RespValue[]> {
    const [first] = commands
    if (!first) return []
    if (commands.length === 1) return [await this.send(first, source)]
    const replies = Promise.all(commands.map((command) => this.#call(command)))
    const end = this.log.begin(`${commandText(first)} ... (${commands.length} commands)`, source)
    return this.#settle(replies, end)
  }

  /**
   * Asks which gateways there are. How long one has been behind is counted over all views.
   *
   * @throws {RespcastError} As {@link send}.
   */
  async loadGateways(source: CommandSource): Promise<readonly WatchedGateway[]> {
    const gateways = readGateways(await this.send(['RESPCAST', 'NODES'], source))
    this.fleet.update(gateways)
    return this.#gateways.look(gateways, performance.now())
  }

  /** Logs out. The session cannot be used again. */
  end(): void {
    this.#hasEnded = true
    clearInterval(this.#permissionsTimer)
    this.sampler.stop()
    this.tail.peek()?.stop()
    void revokeTicket(this).then(() => this.client.close())
  }

  #call(command: Command): Promise<RespValue> {
    const name = aclName(command)
    const reason = this.permissions.whyNot(name)
    if (reason !== undefined) throw new DeniedError(reason)
    return this.client.call(...command).catch((error: unknown) => {
      if (error instanceof RespcastError && error.prefix === 'NOPERM')
        this.permissions.noteRefusal(name)
      throw error
    })
  }

  async #settle<Reply extends RespValue | readonly RespValue[]>(
    reply: Promise<Reply>,
    end: (outcome: 'ok' | 'error', reply: string) => void,
    placeholder?: string,
  ): Promise<Reply> {
    let timer: ReturnType<typeof setTimeout> | undefined
    const late = new Promise<never>((_resolve, reject) => {
      timer = setTimeout(() => {
        const text = `No reply from the server within ${REPLY_TIMEOUT_MS / 1000} s`
        reject(new ConnectionError('ERR_TIMEOUT', text))
      }, REPLY_TIMEOUT_MS)
    })
    const repliedAtMs = this.#repliedAtMs
    const silence = setTimeout(() => {
      if (this.#repliedAtMs === repliedAtMs) this.#isSilent.value = true
    }, SILENCE_MS)
    const noteOutcome = (error?: unknown): void => {
      clearTimeout(silence)
      if (!(error instanceof ConnectionError)) this.#noteReply()
    }
    void reply.then(() => noteOutcome(), noteOutcome)
    try {
      const value = await Promise.race([reply, late])
      end('ok', placeholder ?? replyText(value))
      return value
    } catch (error) {
      end('error', messageOf(error))
      throw error
    } finally {
      clearTimeout(timer)
    }
  }

  #noteReply(): void {
    this.#repliedAtMs = Date.now()
    this.#isSilent.value = false
  }

  #noteLogin(): void {
    const end = this.log.begin(commandText(['AUTH', this.user, '-']), 'user')
    const stop = this.client.on('state', (state) => {
      if (state.status === 'connecting' || state.status === 'authenticating') return
      stop()
      if (state.status === 'online') end('ok', 'OK')
      else end('error', state.cause.text === '' ? state.cause.name : state.cause.text)
    })
  }
}

/**
 * Logs in.
 *
 * @throws {ActionError} The password is wrong, or the server cannot be reached; the session is closed then.
 */
export async function logIn(url: string, credentials: Credentials): Promise<Session> {
  const session = new Session(url, credentials)
  const failure = await new Promise<string | undefined>((resolve) => {
    session.client.on('state', (state) => {
      if (state.status === 'online') resolve(undefined)
      else if ('cause' in state) resolve(causeText(state.cause))
    })
  })
  if (failure === undefined) {
    await session.loadPermissions()
    if ('password' in credentials) {
      // A reconnect may follow a server restart, which loses all tickets.
      session.client.on('state', ({ status }) => {
        if (status === 'online' && !session.hasEnded) void renewTicket(session)
      })
      await renewTicket(session)
    }
    return session
  }
  const message = session.isExpired ? SESSION_EXPIRED : failure
  session.end()
  throw new ActionError(message)
}

/** The session, for all views. */
export const SessionContext = createContext<Session | undefined>(undefined)

/**
 * The session of the view.
 *
 * @throws {TypeError} Outside of a session.
 */
export function useSession(): Session {
  const session = useContext(SessionContext)
  if (!session) throw new TypeError('No active session')
  return session
}

/** Path of the WebSocket, if the server does not tell it. */
const USUAL_PATH = '/ws'

/** Address of the WebSocket beside the page, also behind a proxy. The server tells the path (`ws-path`). */
export async function webSocketUrl(): Promise<string> {
  // If the WebSocket does not open either, the login reports it.
  const facts = await loadServerFacts().catch(() => undefined)
  const url = new URL(`.${facts?.webSocketPath ?? USUAL_PATH}`, location.href)
  url.protocol = url.protocol === 'https:' ? 'wss:' : 'ws:'
  return url.href
}

/** Facts that the server gives the page over HTTP. */
interface ServerFacts {
  readonly webSocketPath: string
  /** Reasons why it is not ready, as of `/readyz`. */
  readonly problems: readonly string[]
}

/** Loads `console.json`. @throws {ActionError} If there is no readable answer. */
export async function loadServerFacts(): Promise<ServerFacts> {
  const { isOk, body } = await fetchJson('./console.json')
  if (!isOk) throw new ActionError('The server has rejected a request of the console.')
  return body as ServerFacts
}

import { bytesOfString, byteString, utf8Bytes, utf8Text } from '../../../shared/base/bytes.ts'
import { classifyClose, parseCloseReason } from '../../../shared/protocol/close-codes.ts'
import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { isError } from '../../../shared/protocol/resp/types.ts'
import type { RespPush, RespValue } from '../../../shared/protocol/resp/types.ts'
import { encodeValue } from '../../../shared/protocol/resp/writer.ts'
import { BEARER_PREFIX, readSubprotocols } from '../../../shared/protocol/subprotocol.ts'
import { elapsedMs } from '../elapsed.ts'
import type { ClientClock, OpenSocket } from '../environment.ts'
import { Link } from '../connection/link.ts'
import { TAB_REPORT, type TabReport } from '../connection/shared-token.ts'
import { subjectOf } from '../connection/token-source.ts'
import { commandOf, dispatch } from '../imitation/commands.ts'
import type { Command, Handlers, Space } from '../imitation/commands.ts'
import { pushOf } from '../imitation/replies.ts'
import { COMMANDS, FOLLOW, KINDS, MAX_BATCH_NAMES } from '../subscription/pushes.ts'
import { TabFeeds } from './tab-feeds.ts'
import { TabTokens } from './tab-tokens.ts'
import { TabWatches } from './tab-watches.ts'

const SPACES: readonly Space[] = [...KINDS, 'follow']
const FAMILIES = { ...COMMANDS, follow: FOLLOW }

/** Message of a tab to the worker that holds the shared connection. */
export type TabRequest =
  /** Asks for a connection. `lock` is a Web Lock that the tab holds as long as it lives. */
  | {
      readonly type: 'open'
      readonly url: string
      readonly protocols: readonly string[]
      readonly lock: string
    }
  /** One or more whole commands. */
  | { readonly type: 'send'; readonly bytes: Uint8Array }
  /** This many bytes were processed. */
  | { readonly type: 'taken'; readonly bytes: number }
  /** Leaves. `isDead`: the connection did not answer. */
  | { readonly type: 'close'; readonly isDead: boolean }

/** Message of the worker to a tab. */
export type TabNotice =
  /** The worker runs; comes first. `lock` is a Web Lock that the worker holds as long as it lives, if it could get one. */
  | { readonly type: 'hello'; readonly lock: string | undefined }
  | { readonly type: 'opened' }
  /** Whole RESP3 values. */
  | { readonly type: 'received'; readonly bytes: Uint8Array }
  | { readonly type: 'closed'; readonly code: number; readonly reason: string }

/** A tab with more unprocessed bytes is disconnected; it then reconnects and reports the gap. */
const MAX_UNTAKEN_BYTES = 4 * 1024 * 1024

/** A tab with a rejected token waits this long for another tab to connect with the next. Milliseconds. */
const REPLACEMENT_WAIT_MS = 1000

/** Message port of a tab. */
interface TabPort {
  post(notice: TabNotice): void
  close(): void
}

/** A connected tab. */
interface Tab {
  readonly port: TabPort
  readonly reader: RespReader
  /** Byte strings. */
  readonly names: Record<Space, Set<string>>
  /** Channels that the server has taken from it. After a recheck, another tab's token must ask for them too. */
  readonly lost: Set<string>
  isOpen: boolean
  /** It publishes with `retry`. */
  hasOutbox?: true
  untakenBytes: number
}

/**
 * Shares one connection between tabs. To each tab it looks like a server.
 *
 * Commands go to the server in the order of arrival, and each answer goes to the tab that asked. A message goes to the tabs that
 * subscribed to its name; a name is unsubscribed when the last tab leaves it. When the connection ends, every tab is told
 * how, and the first tab that reconnects opens the next one.
 */
export class TabHub {
  readonly #clock: ClientClock
  readonly #openSocket: OpenSocket
  readonly #lock: string | undefined
  readonly #tabs = new Set<Tab>()
  #upstream: Link | undefined
  #feeds: TabFeeds<Tab> | undefined
  #watches: TabWatches<Tab> | undefined
  #isAnnouncing = false
  readonly #tokens = new TabTokens<Tab>()
  /** The accepted user, and the end of its token in milliseconds of the wall clock. */
  #accepted: { readonly user: RespValue; readonly untilMs: number } | undefined
  /** The last pushes `paused` and `outage`, for tabs that join later, with their time by `elapsedMs`. */
  readonly #notices = new Map<string, readonly [items: readonly RespValue[], atMs: number]>()
  /** The subjects that the connection has logged in with, or tried to. */
  #subjects = new Set<string>()

  /** @param lock Web Lock that ends with the hub. */
  constructor(clock: ClientClock, openSocket: OpenSocket, lock?: string) {
    this.#clock = clock
    this.#openSocket = openSocket
    this.#lock = lock
  }

  /**
   * Adds a tab.
   *
   * @returns Handler of the requests of the tab; `gone` reports that it ended without a request.
   */
  join(port: TabPort): { request(request: TabRequest): void; gone(): void } {
    const names = {
      channel: new Set<string>(),
      pattern: new Set<string>(),
      shard: new Set<string>(),
      follow: new Set<string>(),
    }
    const tab: Tab = {
      port,
      reader: new RespReader(),
      names,
      lost: new Set(),
      isOpen: false,
      untakenBytes: 0,
    }
    const handlers = this.#handlersOf(tab)
    port.post({ type: 'hello', lock: this.#lock })
    return {
      request: (request) => this.#take(tab, handlers, request),
      gone: () => this.#leave(tab),
    }
  }

  #take(tab: Tab, handlers: Handlers<void>, request: TabRequest): void {
    if (request.type === 'open') {
      this.#open(tab, request.url, request.protocols)
    } else if (!this.#tabs.has(tab)) {
      return
    } else if (request.type === 'send') {
      tab.reader.push(request.bytes)
      for (let value = tab.reader.next(); value !== undefined; value = tab.reader.next()) {
        if (!isCommand(value)) continue
        const [name, json] = value
        if (name && json && isWord(name, TAB_REPORT)) {
          this.#tokens.reported(tab, JSON.parse(utf8Text(json)) as TabReport)
          this.#announce()
        } else dispatch(handlers, commandOf(value))
      }
    } else if (request.type === 'taken') {
      tab.untakenBytes -= request.bytes
    } else {
      // Otherwise the last tab would end it with a normal close, which the fallback does not count as a failure.
      if (request.isDead) this.#upstream?.drop()
      this.#leave(tab)
      // A connection that does not answer one tab is dead for all tabs.
      if (request.isDead) this.#abandon()
    }
  }

  #abandon(): void {
    this.#upstream?.drop()
    this.#lost(1006, '')
  }

  #open(tab: Tab, url: string, protocols: readonly string[]): void {
    this.#tabs.add(tab)
    if (this.#upstream) {
      if (this.#accepted) this.#welcome(tab)
      this.#repeatNotices(tab)
      return
    }
    const { token } = readSubprotocols(protocols)
    if (token !== undefined && token === this.#tokens.rejected) {
      this.#clock.after(REPLACEMENT_WAIT_MS, () => {
        if (token === this.#tokens.rejected) this.#tokens.rejected = undefined
        if (this.#tabs.has(tab) && !this.#upstream) this.#open(tab, url, protocols)
      })
      return
    }
    this.#notices.clear()
    this.#tokens.source = tab
    this.#tokens.token = token
    this.#subjects = new Set(token === undefined ? [] : [subjectOf(token)])
    try {
      this.#upstream = this.#connect(tab, url, protocols)
      this.#watches = new TabWatches(this.#upstream)
      this.#feeds = new TabFeeds(this.#upstream, this.#clock, {
        push: (to, push) => this.#answer(to, push),
        failed: () => this.#abandon(),
      })
    } catch {
      this.#lost(1006, '')
    }
  }

  /** @throws {Error} If the address is not one that a WebSocket can be opened to. */
  #connect(tab: Tab, url: string, protocols: readonly string[]): Link {
    const hasBearer = protocols.some((name) => name.startsWith(BEARER_PREFIX))
    return new Link(this.#clock, this.#openSocket, url, protocols, {
      // Without a token in the request the tab that came first logs in by a command.
      opened: () => {
        if (!hasBearer) this.#openTab(tab)
      },
      pushed: (kind, items) => this.#pushed(kind, items),
      closed: (code, reason) => this.#lost(code, reason),
      failed: () => {
        this.#upstream?.drop(4400)
        // To the tabs it is a connection that broke: 4400 would say that they are to blame.
        this.#lost(1006, '')
      },
    })
  }

  #openTab(tab: Tab): void {
    if (tab.isOpen || !this.#tabs.has(tab)) return
    tab.isOpen = true
    tab.port.post({ type: 'opened' })
  }

  /** Tells a tab what the first tab was told at login. */
  #welcome(tab: Tab): void {
    if (!this.#accepted) return
    const { user, untilMs } = this.#accepted
    // First, so that a tab whose token goes by AUTH does not replace the connection's.
    this.#share(tab)
    this.#openTab(tab)
    const limits = this.#upstream?.limits ?? []
    if (limits.length > 0) this.#answer(tab, { type: 'push', items: limits })
    const leftMs = Math.max(0, Math.round(untilMs - this.#clock.wallMs()))
    const items = [utf8Bytes('token'), utf8Bytes('accepted'), user, leftMs]
    this.#answer(tab, { type: 'push', items })
    this.#announce()
  }

  #repeatNotices(tab: Tab): void {
    for (const [word, [first, atMs]] of this.#notices) {
      const items = [...first]
      if (word === 'outage') items[3] = Number(first[3]) + Math.floor(elapsedMs(this.#clock) - atMs)
      this.#answer(tab, { type: 'push', items })
    }
  }

  /** Changes that come together are shared once. */
  #announce(): void {
    if (this.#isAnnouncing) return
    this.#isAnnouncing = true
    queueMicrotask(() => {
      this.#isAnnouncing = false
      this.#shareWithAll()
    })
  }

  #shareWithAll(): void {
    for (const tab of this.#tabs) if (tab.isOpen) this.#share(tab)
  }

  /** Tells a tab the connection's token, and the channels of the others: whichever tab fetches the next token must ask for all of them. */
  #share(tab: Tab): void {
    const { token } = this.#tokens
    const view = this.#tokens.viewOf(tab)
    const keys = [...this.#tabs].flatMap((other) => {
      const { channel, shard, follow } = other.names
      if (other === tab || this.#tokens.hasReported(other)) return []
      return [...channel, ...shard, ...follow, ...other.lost, ...this.#watchedBy(other)]
    })
    const reported = view.names[0]?.map((name) => byteString(utf8Bytes(name))) ?? []
    const channels = [...new Set([...keys, ...reported])].map(bytesOfString)
    // In lists, whose items the debug log does not print.
    const lists = [token === undefined ? [] : [utf8Bytes(token)], [utf8Bytes(JSON.stringify(view))]]
    const items = [utf8Bytes('token'), utf8Bytes('channels'), channels, ...lists]
    this.#answer(tab, { type: 'push', items })
  }

  #handlersOf(tab: Tab): Handlers<void> {
    const replied = (reply: RespValue): void => this.#answer(tab, reply)
    const forward = ({ words }: Command): void => this.#upstream?.send(words, { replied })
    return {
      subscribe: (command) => this.#subscribe(tab, command.space, command.names, command),
      follow: (command) => this.#subscribe(tab, 'follow', [...command.cursors.keys()], command),
      unsubscribe: ({ space, names }) => {
        const keys = names.length > 0 ? names : [...tab.names[space]]
        for (const key of keys) this.#unsubscribe(tab, space, key)
        if (keys.length === 0) this.#confirmInOrder(tab, space, null)
        this.#announce()
      },
      watch: ({ channel, countOnly }) => {
        this.#watches?.add(tab, channel, countOnly, replied)
        this.#announce()
      },
      unwatch: ({ names }) => {
        let failure: RespValue | undefined
        for (const key of names.length > 0 ? names : this.#watchedBy(tab)) {
          this.#watches?.remove(tab, key, (error) => (failure = error))
        }
        this.#inOrder(() => replied(failure ?? 'OK'))
        this.#announce()
      },
      auth: (command) => {
        this.#tokens.source = tab
        this.#loggingIn(tab, subjectOf(command.secret))
        this.#upstream?.send(command.words, {
          replied: (reply) => {
            if (!isError(reply)) this.#tokens.token = command.secret
            replied(reply)
            // At once: the replies that follow were decided by this token.
            this.#shareWithAll()
          },
        })
      },
      setState: forward,
      range: forward,
      position: forward,
      publish: forward,
      ping: forward,
      retryWindow: (command) => {
        tab.hasOutbox = true
        forward(command)
      },
      other: forward,
      invalid: ({ error }) => this.#inOrder(() => replied({ type: 'error', message: error })),
    }
  }

  /** Other tabs learn of a new user too late to hold their messages back. So those with an outbox reconnect, and learn it then. */
  #loggingIn(tab: Tab, subject: string): void {
    if (this.#subjects.add(subject).size === 1) return
    for (const other of this.#tabs) {
      if (other === tab || !other.hasOutbox) continue
      other.port.post({ type: 'closed', code: 1006, reason: '' })
      this.#leave(other)
    }
  }

  /** An answer of the hub's own must not overtake those that a tab still waits for, so it takes the place of a PONG. */
  #inOrder(answer: () => void): void {
    this.#upstream?.send(['PING'], { replied: answer })
  }

  #confirmInOrder(tab: Tab, kind: Space, key: string | null): void {
    const word = FAMILIES[kind].unsubscribe.toLowerCase()
    this.#inOrder(() => this.#answer(tab, pushOf(word, key, 0)))
  }

  #watchedBy(tab: Tab): string[] {
    return this.#watches?.keysOf(tab) ?? []
  }

  #subscribe(
    tab: Tab,
    kind: Space,
    names: readonly string[],
    command: Command<'subscribe' | 'follow'>,
  ): void {
    const added = names.filter((key) => !tab.names[kind].has(key))
    for (const key of added) tab.names[kind].add(key)
    const [, ...args] = command.words
    // `REPLACE` is about the tab's subscription. The server's is shared with the other tabs.
    const optionCount = kind === 'follow' ? args.findIndex((arg) => isWord(arg, 'STREAMS')) : 0
    const shared = args.filter((arg, at) => at >= optionCount || !isWord(arg, 'REPLACE'))
    this.#upstream?.send([command.name, ...shared], {
      names: new Set(names),
      confirmed: (key, push) => {
        this.#answer(tab, push)
        const isWanted = this.#tabs.has(tab) && tab.names.follow.has(key)
        if (command.type === 'follow')
          this.#feeds?.confirmed(key, command, isWanted ? tab : undefined)
      },
      replied: (reply) => {
        if (isError(reply)) for (const key of added) tab.names[kind].delete(key)
        this.#answer(tab, reply)
      },
    })
    this.#announce()
  }

  #unsubscribe(tab: Tab, kind: Space, key: string): void {
    tab.names[kind].delete(key)
    tab.lost.delete(key)
    if (kind === 'follow') this.#feeds?.remove(tab, key)
    if (this.#isWanted(kind, key)) this.#confirmInOrder(tab, kind, key)
    else this.#leaveNames(kind, [bytesOfString(key)], (push) => this.#answer(tab, push))
  }

  #leaveNames(
    kind: Space,
    names: readonly Uint8Array[],
    answered: (value: RespValue) => void,
  ): void {
    this.#upstream?.send([FAMILIES[kind].unsubscribe, ...names], {
      names: new Set(names.map((name) => byteString(name))),
      confirmed: (key, push: RespPush) => {
        if (kind === 'follow') this.#feeds?.ended(key)
        answered(push)
      },
      replied: answered,
    })
  }

  #isWanted(kind: Space, key: string): boolean {
    return [...this.#tabs].some((tab) => tab.names[kind].has(key))
  }

  #pushed(word: string, items: readonly RespValue[]): void {
    const [, name] = items
    if (word === 'token') {
      this.#tokenPushed(items)
      return
    }
    const bytes = encodeValue({ type: 'push', items })
    if (word === 'paused' || word === 'outage')
      this.#notices.set(word, [items, elapsedMs(this.#clock)])
    // These are about the whole connection. Each tab knows which of its subscriptions a gap is about.
    if (['gap', 'lag', 'retry', 'pipeline', 'paused', 'outage', 'reload'].includes(word))
      for (const tab of this.#tabs) this.#send(tab, bytes)
    if (!(name instanceof Uint8Array)) return
    const key = byteString(name)
    if (word === FOLLOW.message || word === 'xgap' || word === 'xposition') {
      this.#feeds?.pushed(word, items, key)
      return
    }
    if (word === 'presence' || word === 'unwatch') {
      for (const tab of this.#watches?.pushed(word, key) ?? []) this.#send(tab, bytes)
      return
    }
    if (word === 'xsenders') {
      for (const tab of this.#tabs) if (tab.names.follow.has(key)) this.#send(tab, bytes)
      return
    }
    if (word === 'xunsubscribe') {
      for (const tab of this.#tabs) this.#feeds?.remove(tab, key)
      this.#feeds?.ended(key)
    }
    for (const subscriptionKind of SPACES) {
      const { message, unsubscribe } = FAMILIES[subscriptionKind]
      const isLost = word === unsubscribe.toLowerCase()
      if (word !== message && !isLost) continue
      for (const tab of this.#tabs) {
        if (!tab.names[subscriptionKind].has(key)) continue
        if (isLost) tab.names[subscriptionKind].delete(key)
        if (isLost && subscriptionKind !== 'pattern') tab.lost.add(key)
        this.#send(tab, bytes)
      }
    }
  }

  #tokenPushed(items: readonly RespValue[]): void {
    const [, word, first, second] = items
    const name = word instanceof Uint8Array ? byteString(word) : ''
    if (name === 'accepted') {
      this.#accepted = { user: first ?? '', untilMs: this.#clock.wallMs() + Number(second) }
      this.#tokens.rejected = undefined
      // The subject of a cookie is unknown.
      if (this.#subjects.size === 0) this.#subjects.add('cookie')
      for (const tab of this.#tabs) this.#welcome(tab)
      return
    }
    // Each tab gets them with the `accepted` that follows.
    if (name === 'limits') return
    for (const tab of this.#tabs) {
      this.#send(tab, encodeValue({ type: 'push', items }))
      // One tab is enough to fetch a token. If it fails, all tabs are told when the token expires.
      if (name === 'expiring') return
    }
  }

  #answer(tab: Tab, value: RespValue): void {
    this.#send(tab, encodeValue(value))
  }

  #send(tab: Tab, bytes: Uint8Array): void {
    if (!this.#tabs.has(tab)) return
    // A single message never disconnects a tab that keeps up.
    if (tab.untakenBytes > MAX_UNTAKEN_BYTES) {
      tab.port.post({ type: 'closed', code: 4450, reason: 'slow-consumer||the tab is too slow' })
      this.#leave(tab)
      return
    }
    tab.untakenBytes += bytes.length
    tab.port.post({ type: 'received', bytes })
  }

  #leave(tab: Tab): void {
    if (!this.#tabs.delete(tab)) return
    tab.port.close()
    this.#tokens.left(tab)
    for (const key of tab.names.follow) this.#feeds?.remove(tab, key)
    this.#announce()
    if (this.#tabs.size === 0) {
      this.#upstream?.drop(1000)
      this.#upstream = undefined
      this.#accepted = undefined
      return
    }
    for (const key of this.#watchedBy(tab)) this.#watches?.remove(tab, key)
    for (const kind of SPACES) {
      const names = [...tab.names[kind]]
        .filter((name) => !this.#isWanted(kind, name))
        .map(bytesOfString)
      while (names.length > 0)
        this.#leaveNames(kind, names.splice(0, MAX_BATCH_NAMES), () => undefined)
    }
  }

  /** Tells all tabs how the connection ended. Only the tab that the token came from is told that it is no longer valid. */
  #lost(code: number, reason: string): void {
    const isByToken = classifyClose(code, parseCloseReason(reason)?.name).action === 'new-token'
    const owner = this.#tokens.ended(isByToken)
    this.#feeds?.clear()
    this.#upstream = undefined
    this.#accepted = undefined
    const tabs = [...this.#tabs]
    this.#tabs.clear()
    for (const tab of tabs) {
      const isTold = !isByToken || tab === owner
      tab.port.post(
        isTold ? { type: 'closed', code, reason } : { type: 'closed', code: 1006, reason: '' },
      )
      tab.port.close()
    }
  }
}

function isWord(bytes: Uint8Array, word: string): boolean {
  return byteString(bytes).toUpperCase() === word
}

function isCommand(value: RespValue): value is readonly Uint8Array[] {
  return Array.isArray(value) && value.every((arg) => arg instanceof Uint8Array)
}

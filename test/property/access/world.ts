// The real server core, token route and client, joined in memory and run in virtual time.

import { createHash, createHmac } from 'node:crypto'
import { EventEmitter } from 'node:events'
import { onTestFinished, vi } from 'vitest'
import { invokeInProcess } from '../../../server/api/in-process.ts'
import { prepareOperations } from '../../../server/api/run.ts'
import { systemClock } from '../../../server/base/clock.ts'
import { CLOSES, closeWith } from '../../../server/client/close.ts'
import { createCore } from '../../../server/core.ts'
import { connectWebSocket } from '../../../server/transport/reception.ts'
import { familiesOf } from '../../../server/library/channels/family.ts'
import { defineChannels } from '../../../server/library/index.ts'
import { IssueClock } from '../../../server/library/issue-clock.ts'
import { tokenIssuer } from '../../../server/library/token-issuer.ts'
import { tokenRouteMethod } from '../../../server/library/token-route/route.ts'
import { methodsOf } from '../../../shared/operations/methods.ts'
import { offeredCommands, readSubprotocols } from '../../../shared/protocol/subprotocol.ts'
import { connect } from '../../../web/client/index.ts'
import { printedLines } from '../../support/application/declared.ts'
import { Dice } from '../../support/model/dice.ts'
import { recordedLog } from '../../support/core/recorded-log.ts'
import { RecordingSink, unframe } from '../../support/core/recording-sink.ts'
import { settingsOf } from '../../support/core/settings.ts'
import { AUD, ISS, noFetch, NOW, SECRET } from '../../support/token/tokens.ts'

await prepareOperations()

const clock = { ...systemClock, monotonicMs: () => performance.now() + 1000 }
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
export const pass = (seconds) => vi.advanceTimersByTimeAsync(seconds * 1000)

/** Lets time pass until a promise has settled. */
export async function finished(promise) {
  const state = { isDone: false }
  void Promise.allSettled([promise]).then(() => (state.isDone = true))
  for (await pass(0); !state.isDone;) await pass(0.005)
  return promise
}

const mac = (key, data) => createHmac('sha256', key.bytes).update(data).digest()

/** Web Crypto answers from another thread, at a moment that no seed controls. */
const SUBTLE = {
  importKey: async (_format, bytes, { name, hash }, _isExtractable, usages) => ({
    [Symbol.toStringTag]: 'CryptoKey',
    type: 'secret',
    algorithm: { name, hash: { name: hash } },
    usages,
    bytes,
  }),
  sign: async (_algorithm, key, data) => mac(key, data),
  verify: async (_algorithm, key, signature, data) => mac(key, data).equals(signature),
  digest: async (_algorithm, data) =>
    Uint8Array.from(createHash('sha256').update(data).digest()).buffer,
}

export class World {
  /** Everything is allowed but these, as `ann doc:1`. */
  forbidden = new Set()
  /** The name of each callback so far. */
  calls = []
  running = 0
  mostRunning = 0
  /** Runs in each callback, after it has read its answer. */
  lookup = (_name, _user) => undefined
  /** A response that takes the place of the route's. */
  intercept = (_body) => undefined
  delayMs = () => 10
  /** False: the server ignores the subprotocol `try.`, as those up to 0.4.0 do. */
  hasTry = true
  log = recordedLog()
  tokens = []
  printed = printedLines()
  jwt = { secret: SECRET, issuer: ISS, audience: AUD }
  core
  #pages = []
  #records = []
  #directives
  #ends = new Set()

  /** @param skewsMs The clock of each host of the application, against the server's. */
  constructor({
    seed = 1,
    skewsMs = [0],
    directives = {},
    guests = false,
    route = {},
    plant = (issuer) => issuer,
  } = {}) {
    vi.useFakeTimers({
      now: NOW * 1000,
      toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance', 'hrtime'],
    })
    vi.stubGlobal('crypto', {
      subtle: SUBTLE,
      getRandomValues() {},
      randomUUID: crypto.randomUUID.bind(crypto),
    })
    vi.stubGlobal('fetch', (url, init) => this.#fetch(this.#pages[url.split('?')[1]], init))
    onTestFinished(() => this.end())
    this.dice = new Dice(seed)
    this.#directives = directives
    const check =
      (family) =>
      (user, { id }) =>
        this.#check(user, `${family}:${id}`)
    const families = familiesOf(
      defineChannels({
        'doc:{id}': { history: true, subscribe: check('doc') },
        'order:{id}': { subscribe: check('order') },
        'room:{id}': { presence: true, subscribe: check('room') },
        'form:{id}': { publish: check('form') },
        'score:{id}': { guests, subscribe: check('score') },
      }),
    )
    this.hosts = skewsMs.map((skewMs) => {
      const time = new IssueClock(() => Date.now() + skewMs)
      const issuer = plant(tokenIssuer(() => this.jwt, time))
      return {
        ...methodsOf(
          (...call) => invokeInProcess(this.core)(...call),
          () => time.cutoffMs(),
        ),
        route: tokenRouteMethod({ issuer, families, warn() {} })({
          user: ({ user }) => user,
          ...route,
        }),
      }
    })
    this.minters = this.hosts
    this.start()
  }

  /** Starts the server, with the revocations that the last one had. */
  start(secret = SECRET) {
    const directives = {
      'jwt-issuer': ISS,
      'jwt-audience': AUD,
      'token-log-file': '',
      'token-audit-file': '',
      'token-merge-revocations': 'yes',
      history: 'doc:*',
      presence: 'room:*',
      ...this.#directives,
    }
    this.core = createCore({
      config: settingsOf(directives, { RESPCAST_CONF_JWT_SECRET: String(secret) }),
      clock,
      log: this.log.log,
      fetch: noFetch,
      random: this.dice.unit,
      atEndOfTurn: (callback) => setTimeout(callback, 0),
      shutdown() {},
    })
    for (const record of this.#records) this.core.tokens.revocations.adopt(record)
  }

  stop(isClean = true) {
    this.#records = structuredClone([...this.core.tokens.revocations.list()])
    this.cut(isClean ? closeWith(CLOSES.draining, { retryMs: 0 }) : undefined)
    void this.core.stop()
    this.core = undefined
  }

  cut(cause = CLOSES.peerClosed) {
    for (const client of [...this.core.clients.all()]) if (client.isWeb) client.close(cause)
  }

  async end() {
    if (!vi.isFakeTimers()) return
    for (const { client } of this.#pages) client.close()
    // The budget belongs to the process.
    this.lookup = () => undefined
    for (const end of this.#ends) end()
    await pass(6)
    vi.useRealTimers()
    vi.unstubAllGlobals()
  }

  publish(name, data) {
    void this.core?.publish('channel', Buffer.from(name), Buffer.from(JSON.stringify(data)))
  }

  /** A page, whose session is `user`. `views` has its subscriptions, each with its `statuses` and `messages`. */
  page(user, options = {}, storage = new Map()) {
    const page = { user, storage, views: new Map(), requests: [] }
    const authorize = options.token ? undefined : `/token?${this.#pages.length}`
    this.#pages.push(page)
    page.client = connect(
      'ws://test/ws',
      { authorize, codec: 'json', ...options },
      {
        clock,
        random: this.dice.unit,
        isOffline: () => false,
        onWake: () => () => undefined,
        tabValue: (key) => ({
          get: () => storage.get(key),
          set: (value) => storage.set(key, value),
        }),
        openSocket: (_url, protocols, listener) => this.#socket(protocols, listener),
      },
    )
    page.open = (name, hear = (_message) => undefined) => {
      const [statuses, messages] = [[], []]
      const view = page.client.subscribe(
        name,
        (message) => (messages.push(message.data), hear(message)),
        {
          on: { status: (status) => statuses.push(status) },
        },
      )
      page.views.set(name, Object.assign(view, { statuses, messages }))
      return view
    }
    return page
  }

  /** Calls the route of some host. */
  post(user, body, signal) {
    const socket = Object.assign(new EventEmitter(), { destroyed: signal?.aborted })
    signal?.addEventListener('abort', () => socket.emit('close'))
    return new Promise((resolve, reject) => {
      let head
      const response = {
        writeHead: (status, headers) => (head = { status, headers }),
        end: (text) => {
          if (head.status === 200) this.tokens.push({ user, token: text })
          resolve({ ...head, text })
        },
      }
      void this.dice
        .pick(this.minters)
        .route({ httpVersion: '1.1', url: '/token', socket, user, body }, response, reject)
    })
  }

  async #fetch(page, init) {
    const body = JSON.parse(init.body)
    page.requests.push({ ...body, atMs: Date.now() })
    await sleep(this.delayMs())
    const {
      status,
      headers,
      text = '',
    } = this.intercept(body) ?? (await this.post(page.user, body, init.signal))
    await sleep(this.delayMs())
    return { status, ok: status === 200, headers: new Headers(headers), text: async () => text }
  }

  async #check(user, name) {
    const isAllowed = !this.forbidden.has(`${user} ${name}`)
    this.calls.push(name)
    this.mostRunning = Math.max(this.mostRunning, ++this.running)
    try {
      await Promise.race([
        Promise.resolve(this.lookup(name, user)),
        new Promise((end) => this.#ends.add(end)),
      ])
      return isAllowed
    } finally {
      this.running--
    }
  }

  /** One direction of a connection: late, but in order. */
  #wire() {
    let last = Promise.resolve()
    return (deliver) => void (last = Promise.all([last, sleep(this.delayMs())]).then(deliver))
  }

  #socket(protocols, listener) {
    const [up, down] = [this.#wire(), this.#wire()]
    const end = ({ code = 1006, reason = '' } = {}) => down(() => listener.closed(code, reason))
    const sink = Object.assign(new RecordingSink(true), {
      end,
      terminate: end,
      write(buffers) {
        const bytes = Uint8Array.from(Buffer.concat(unframe(Buffer.concat(buffers))))
        down(() => listener.received(bytes))
        return true
      },
    })
    let connection
    up(async () => {
      // The handshake of TCP.
      await sleep(2 * this.delayMs())
      if (!this.core) return end()
      down(() => listener.opened())
      const peer = {
        address: `127.0.0.${1 + this.dice.below(250)}:1`,
        localAddress: '127.0.0.1:80',
        listener: 'public',
      }
      connection = connectWebSocket(
        this.core,
        peer,
        sink,
        readSubprotocols(protocols).token,
        this.hasTry ? offeredCommands(protocols) : undefined,
      )
    })
    return {
      send: (bytes) => up(() => connection?.receive(Buffer.from(bytes))),
      close: () => up(() => connection?.client.peerClosed()),
    }
  }
}

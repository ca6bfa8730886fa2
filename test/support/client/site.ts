// The real server core and token route behind a network in memory. The caller fakes the timers, `Date` and `crypto`.

import { createHash, createHmac } from 'node:crypto'
import { EventEmitter } from 'node:events'
import { invokeInProcess } from '../../../server/net/api/in-process.ts'
import { prepareOperations } from '../../../server/net/api/run.ts'
import { CLOSES, closeWith } from '../../../server/access/client/close.ts'
import { createCore } from '../../../server/host/core.ts'
import { connectWebSocket } from '../../../server/net/transport/reception.ts'
import { templatesOf } from '../../../server/backend/channels/template.ts'
import { defineChannels } from '../../../server/backend/index.ts'
import { IssueClock } from '../../../server/backend/issue-clock.ts'
import { tokenIssuer } from '../../../server/backend/token-issuer.ts'
import { tokenRouteMethod } from '../../../server/backend/token-route/route.ts'
import { methodsOf } from '../../../shared/operations/methods.ts'
import { offeredCommands, readSubprotocols } from '../../../shared/protocol/subprotocol.ts'
import { recordedLog } from '../core/recorded-log.ts'
import { RecordingSink, unframe } from '../core/recording-sink.ts'
import { settingsOf } from '../core/settings.ts'
import { AUD, ISS, noFetch, SECRET } from '../token/tokens.ts'

await prepareOperations()

export const clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now() + 1000,
  after(delayMs, callback) {
    const timer = setTimeout(() => callback(), Math.min(Math.ceil(delayMs), 2 ** 31 - 1))
    return { cancel: () => clearTimeout(timer) }
  },
  every(periodMs, callback) {
    const run = () => ((timer = clock.after(periodMs, run)), callback())
    let timer = clock.after(periodMs, run)
    return { cancel: () => timer.cancel() }
  },
}
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

const mac = (key, data) => createHmac('sha256', key.bytes).update(data).digest()

/** Web Crypto answers from another thread, at a moment that no seed controls. */
export const SUBTLE = {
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

export class Site {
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
  /** False: the subprotocol `try.` does not arrive, so that the client works without `TRY`, as it does with shared tabs. */
  hasTry = true
  /** Divides what the server writes at once into messages of the WebSocket. */
  split = (bytes) => [bytes]
  log = recordedLog()
  tokens = []
  jwt = { secret: SECRET, issuer: ISS, audience: AUD }
  core
  #records = []
  #directives
  #coreParts
  #ends = new Set()

  /** @param skewsMs The clock of each host of the application, against the server's. */
  constructor({
    dice,
    skewsMs = [0],
    directives = {},
    guests = false,
    route = {},
    roomsHaveHistory = false,
    plant = (issuer) => issuer,
    coreParts = () => ({}),
  } = {}) {
    this.dice = dice
    this.#directives = directives
    this.#coreParts = coreParts
    const check =
      (template) =>
      (user, { id }) =>
        this.#check(user, `${template}:${id}`)
    const templates = templatesOf(
      defineChannels({
        'doc:{id}': { history: true, subscribe: check('doc') },
        'order:{id}': { subscribe: check('order') },
        'room:{id}': {
          presence: true,
          ...(roomsHaveHistory && { history: true }),
          subscribe: check('room'),
        },
        'form:{id}': { publish: check('form') },
        'score:{id}': { guests, subscribe: check('score') },
      }),
    )
    this.hosts = skewsMs.map((skewMs) => {
      const time = new IssueClock(() => Date.now() + skewMs)
      const issuer = plant(tokenIssuer(() => this.jwt, time))
      return {
        issuer,
        ...methodsOf(
          (...call) => invokeInProcess(this.core)(...call),
          () => time.cutoffMs(),
        ),
        route: tokenRouteMethod({ issuer, templates, warn() {} })({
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
      ...this.#coreParts(),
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

  /** Ends the callbacks that hang, since their budget belongs to the process. */
  release() {
    this.lookup = () => undefined
    for (const end of this.#ends) end()
  }

  publish(name, data) {
    void this.core?.publish('channel', Buffer.from(name), Buffer.from(JSON.stringify(data)))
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
  wire() {
    let last = Promise.resolve()
    return (deliver) => void (last = Promise.all([last, sleep(this.delayMs())]).then(deliver))
  }

  /** @param cookie Resolves to the token in the cookie of the upgrade. */
  socket(protocols, listener, cookie) {
    const [up, down] = [this.wire(), this.wire()]
    const { split } = this
    const end = ({ code = 1006, reason = '' } = {}) => down(() => listener.closed(code, reason))
    const sink = Object.assign(new RecordingSink(true), {
      end,
      terminate: end,
      write(buffers) {
        const bytes = Uint8Array.from(Buffer.concat(unframe(Buffer.concat(buffers))))
        for (const part of split(bytes)) down(() => listener.received(part))
        return true
      },
    })
    let connection
    up(async () => {
      // The handshake of TCP.
      await sleep(2 * this.delayMs())
      const token = readSubprotocols(protocols).token ?? (await cookie?.())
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
        token,
        this.hasTry ? offeredCommands(protocols) : undefined,
      )
    })
    return {
      send: (bytes) => up(() => connection?.receive(Buffer.from(bytes))),
      close: () => up(() => connection?.client.peerClosed()),
    }
  }
}

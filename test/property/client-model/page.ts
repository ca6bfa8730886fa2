import { responseOf } from '../../support/client/site-http.ts'
import { sleep } from '../../support/client/site.ts'
import { Scope } from './browser.ts'
import { MODES } from './modes.ts'

export const MOST_REQUESTS = 150

/** One tab, and the application in it. */
export class Page {
  /** Its subscriptions that it has not ended. */
  readers = []
  room
  /** The time of each token request. */
  requests = []
  /** Errors that no fault explains. */
  errors = []
  /** The user that the application has signed in. Undefined after a sign-out, and null for a visitor. */
  user
  /** The route has answered 401 since the application last asked to connect. */
  wasRejected = false
  #world
  #session
  #library

  constructor(world, browser, setup, { build, storage, id }) {
    Object.assign(this, {
      browser,
      setup,
      storage,
      id,
      user: browser.user,
      mode: MODES[setup.mode],
    })
    this.#world = world
    this.scope = new Scope(browser, {
      build,
      storage,
      jitter: setup.jitter,
      blocksSockets: setup.sse,
      fetch: (_url, init) => this.#fetch(init),
    })
    this.#library = build.page(this.scope.globals)
    this.client = this.#connect()
    this.client.on('error', (error) => {
      // Its scope has classes of its own, but not these.
      if (error instanceof TypeError || error instanceof RangeError) this.errors.push(error)
    })
    if (setup.room) this.#watch(setup.room)
    if (this.mode.source === 'fixed') {
      this.client.on('expiring', () => void this.#authenticate())
      void this.#authenticate().then(() => this.isClosed || this.client.retry())
    }
  }

  get isClosed() {
    return this.client.state.status === 'closed'
  }

  /** Denied subscriptions stay, unless the application waits for them. */
  get keepsDenied() {
    return this.mode.appDefaults || this.mode.source === 'route'
  }

  /** Does what the manual says after a sign-in without a page load. */
  signIn() {
    const { client } = this
    if (!['denied', 'idle'].includes(client.state.status)) client.disconnect()
    this.user = this.browser.user
    this.wasRejected = false
    if (this.mode.source === 'fixed') void this.#authenticate().then(() => client.retry())
    else client.retry()
  }

  /** A client without a token function cannot replace a revoked token. */
  help() {
    if (!this.user) return
    if (this.mode.source === 'fixed') void this.#authenticate()
    if (this.mode.source === 'cookie') this.signIn()
  }

  close() {
    this.scope.resume()
    if (this.#session) this.#session.close()
    else this.client.close()
  }

  #connect() {
    const { setup, mode, user } = this
    const token = mode.source === 'function' ? ({ signal }) => this.#token({ signal }) : undefined
    const options = {
      ...(mode.source === 'route' ? { authorize: '/token' } : { token }),
      appDefaults: mode.appDefaults,
      lazy: mode.source === 'fixed',
      codec: 'json',
      resume: setup.resume,
      tokenInBand: setup.inBand || undefined,
      share: setup.share ? 'tabs' : undefined,
      tabsWorker: '/tabs-worker.js',
      transports: setup.sse ? ['websocket', 'sse'] : undefined,
    }
    const url = 'ws://test/ws'
    if (!mode.isProvider) return this.#library.connect(url, options)
    this.#session = new this.#library.Session({ ...options, url, user, anonymous: !user })
    this.#session.resume()
    return this.#session.client
  }

  #watch(kind) {
    const note = this.#world.noter(this, 'room')
    const on = {
      status: note,
      denied: ({ code }) => ((this.wasRoomDenied ||= code !== 'NOAUTH'), note(code)),
    }
    this.room = this.client.presence('room:1', { countOnly: kind === 'count', on })
  }

  async #authenticate() {
    const { user } = this
    if (!user) return
    const token = await this.#world.mint(user)
    if (user === this.user) await this.client.authenticate(token).catch(() => undefined)
  }

  async #token(init) {
    const response = await this.scope.globals.fetch('/token', init)
    if (response.status === 401) throw new this.#library.SignedOutError('no session')
    if (!response.ok) throw new Error(`status ${response.status}`)
    return response.text()
  }

  async #fetch({ body, signal }) {
    if (signal.aborted) throw signal.reason
    const { site } = this.browser
    // Ends a loop, which would take long to simulate.
    if (this.requests.push(this.#world.time.nowMs) > MOST_REQUESTS)
      return new Promise(() => undefined)
    const { user } = this.browser
    await sleep(site.delayMs())
    const answer = async () => {
      if (body) return site.post(user, JSON.parse(body), signal)
      return user ? { status: 200, text: await this.#world.mint(user) } : { status: 401 }
    }
    const response = (await site.intercept()) ?? (await answer())
    await sleep(site.delayMs())
    if (signal.aborted) throw signal.reason
    this.wasRejected = response.status === 401
    return responseOf(response)
  }
}

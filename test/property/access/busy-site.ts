// A token route and many pages in virtual time. The pages ask again as the client does, but need no server.

import { onTestFinished, vi } from 'vitest'
import { createBackend, defineChannels } from '../../../server/backend/index.ts'
import { claimsOf } from '../../../shared/token/decode.ts'
import { Dice } from '../../support/model/dice.ts'
import { printedLines } from '../../support/application/declared.ts'

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
export const pass = (seconds) => vi.advanceTimersByTimeAsync(seconds * 1000)
export const numbers = (count) => Array.from({ length: count }, (_, at) => at)

const TEMPLATES = ['org:{org}', 'org:{org}:doc:{id}', 'doc:{id}', 'order:{id}', 'room:{id}']

/** The client's time limit for a request. */
const REQUEST_MS = 30_000

export class BusySite {
  dice
  /** Runs in each callback. `step` is `user`, `grants` or `subscribe`. */
  lookup = (_call) => undefined
  running = 0
  mostRunning = 0
  mostQueued = 0
  #ends = new Set()
  #pages = new Set()
  #route

  constructor({ seed = 1, ...options } = {}) {
    this.dice = new Dice(seed)
    printedLines()
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
    // Web Crypto answers from another thread, at a moment that no seed controls.
    vi.stubGlobal('crypto', {
      randomUUID: crypto.randomUUID.bind(crypto),
      getRandomValues() {},
      subtle: {
        importKey: async (_format, _bytes, { name, hash }, _isExtractable, usages) => ({
          [Symbol.toStringTag]: 'CryptoKey',
          type: 'secret',
          algorithm: { name, hash: { name: hash } },
          usages,
        }),
        sign: async () => new ArrayBuffer(32),
        digest: async () => new ArrayBuffer(32),
      },
    })
    onTestFinished(() => this.#end())
    const subscribe = (_user, _parameters, { request, signal }) =>
      this.#run('subscribe', request, true, signal)
    const channels = defineChannels(
      Object.fromEntries(TEMPLATES.map((template) => [template, { guests: true, subscribe }])),
    )
    const env = { RESPCAST_JWT_SECRET: 'x'.repeat(32) }
    this.#route = createBackend({ env, channels }).tokenRoute({
      user: (request) => this.#run('user', request, request.page.user),
      grants: (_user, request) => this.#run('grants', request, {}),
      ...options,
    })
  }

  /** Opens a page. It asks until it has all of its names, and then has `liveMs`. `shed` counts its 503 responses. */
  open(user, names, org?) {
    const page = { user, org, shed: 0, liveMs: Infinity, close: () => this.#pages.delete(page) }
    this.#pages.add(page)
    void this.#ask(page, names)
    return page
  }

  /** Returns a lookup that needs one of ten connections, and ignores `signal`. */
  pool(queryMs) {
    const queue = []
    let free = 10
    return async () => {
      if (free-- <= 0)
        await new Promise((go) => (this.mostQueued = Math.max(this.mostQueued, queue.push(go))))
      await sleep(queryMs())
      free++
      queue.shift()?.()
    }
  }

  async #ask(page, names) {
    const startMs = performance.now()
    for (let channels = names, attempt = 0; this.#pages.has(page); attempt++) {
      let timer
      const response = await Promise.race([
        this.#route({ page, headers: { cookie: page.user }, body: { channels } }),
        new Promise((resolve) => (timer = setTimeout(resolve, REQUEST_MS))),
      ])
      clearTimeout(timer)
      if (response?.ok) {
        channels = claimsOf(await response.text()).respcast_status.retry?.split(' ')
        if (!channels) return void (page.liveMs = performance.now() - startMs)
      }
      const isShed = response?.status === 503
      if (isShed) page.shed++
      await sleep((isShed ? 2000 : 0) + this.dice.below(Math.min(500 * 2 ** attempt, 10_000)))
    }
  }

  async #run(step, { page }, result, signal?) {
    const lookup = this.lookup({ step, org: page.org, signal })
    if (!lookup) return result
    this.mostRunning = Math.max(this.mostRunning, ++this.running)
    let end
    await new Promise((resolve, reject) => {
      this.#ends.add((end = resolve))
      lookup.then(resolve, reject)
    }).finally(() => (this.running--, this.#ends.delete(end)))
    return result
  }

  /** Leaves the budget of the process empty. */
  async #end() {
    this.#pages.clear()
    this.lookup = () => undefined
    for (const end of this.#ends) end()
    await pass(6)
    vi.useRealTimers()
    vi.unstubAllGlobals()
  }
}

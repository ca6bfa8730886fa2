// A site and pages of the client's sources, in Vitest's virtual time.

import { onTestFinished, vi } from 'vitest'
import { connect } from '../../../web/client/index.ts'
import { printedLines } from '../../support/application/declared.ts'
import { clock, Site, sleep, SUBTLE } from '../../support/client/site.ts'
import { Dice } from '../../support/model/dice.ts'
import { NOW } from '../../support/token/tokens.ts'
import { openerOf } from '../../unit/web/client/support/fake-tabs.ts'

export { sleep }
export const pass = (seconds) => vi.advanceTimersByTimeAsync(seconds * 1000)

/** Lets time pass until a promise has settled. */
export async function finished(promise) {
  const state = { isDone: false }
  void Promise.allSettled([promise]).then(() => (state.isDone = true))
  for (await pass(0); !state.isDone;) await pass(0.005)
  return promise
}

export class World extends Site {
  printed = printedLines()
  #pages = []
  #openSocket = (_url, protocols, listener) => this.socket(protocols, listener)
  /** The worker of all pages with `share`. */
  #shared

  constructor({ seed = 1, ...options } = {}) {
    vi.useFakeTimers({
      now: NOW * 1000,
      toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance', 'hrtime'],
    })
    vi.stubGlobal('crypto', {
      subtle: SUBTLE,
      getRandomValues() {},
      randomUUID: crypto.randomUUID.bind(crypto),
    })
    super({ dice: new Dice(seed), ...options })
    vi.stubGlobal('fetch', (url, init) => this.#fetch(this.#pages[url.split('?')[1]], init))
    onTestFinished(() => this.end())
  }

  async end() {
    if (!vi.isFakeTimers()) return
    for (const { client } of this.#pages) client.close()
    this.release()
    await pass(6)
    vi.useRealTimers()
    vi.unstubAllGlobals()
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
        openSocket: this.#openSocket,
        shareTabs: async () => (this.#shared ??= openerOf(clock, this.#openSocket)),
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
}

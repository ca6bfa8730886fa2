import { sleep } from '../foundation/base/clock.ts'
import type { Client } from '../access/client/client.ts'
import { CLOSES, closeWith } from '../access/client/close.ts'
import { savesHistory } from '../foundation/config/files.ts'
import type { Core } from './core.ts'

/** The longest wait for work that would otherwise be lost. */
const PATIENCE_MS = 3_000

/** The same for a reader that can resume after the restart. */
const RESUMABLE_MS = 500

const POLL_MS = 10

/** Reconnects are spread over this span for each page, up to the maximum, so that a few pages return at once. */
const SPREAD_PER_PAGE_MS = 1
const MAX_SPREAD_MS = 5_000

type Selection = (client: Client) => boolean

const hasToken: Selection = (client) => client.identity.token !== undefined
const isPage: Selection = (client) =>
  client.isWeb || hasToken(client) || client.origin.listener === 'public'
const isAny: Selection = () => true

/** Closes the clients of a server, a worker or the plugin: publishers finish before readers close, and pages close before backends. */
export class Shutdown {
  readonly #core: Core
  #pagesClosed: Promise<void> | undefined

  constructor(core: Core) {
    this.#core = core
  }

  /**
   * Closes only the pages, whose sockets would keep an embedding application's listener open.
   *
   * @param isHostBusy Reports whether the application has requests that may still publish.
   */
  closePages(isHostBusy: () => boolean): Promise<void> {
    this.#pagesClosed ??= this.#closePagesAfter(isHostBusy)
    return this.#pagesClosed
  }

  /** Closes the current pages, and keeps admitting new ones. */
  async disconnectPages(): Promise<void> {
    await this.#close(isPage)
  }

  /** Closes every client. The caller has stopped admitting new ones. */
  async closeAll(onPagesClosed: () => void): Promise<void> {
    const { clients, clock, presence } = this.#core
    await this.#pagesClosed
    await this.#finishPublishes(isAny)
    // At once, so that their Redis clients queue the next message instead of sending it in vain.
    const publishers = await this.#close((client) => !isPage(client) && !client.isReader)
    const pages = await this.#close(isPage)
    await presence.flush()
    onPagesClosed()
    const backends = await this.#close(isAny)
    const timer = clock.after(PATIENCE_MS, () => {
      for (const client of [...publishers, ...pages, ...backends]) client.output.terminate()
    })
    await clients.drained()
    timer.cancel()
  }

  async #closePagesAfter(isHostBusy: () => boolean): Promise<void> {
    this.#core.admission.closePublic()
    if (!this.#core.drain.hasSuccessor()) await waitWhile(isHostBusy, PATIENCE_MS)
    await this.#finishPublishes(isPage)
    await this.#close(isPage)
  }

  /** Token sessions finish first, because their hooks may publish through a backend's connection. */
  async #finishPublishes(selection: Selection): Promise<void> {
    const { clients, config } = this.#core
    const limitMs = Math.max(PATIENCE_MS, config.integer('publish-hook-timeout'))
    const isPublishing: Selection = (client) =>
      clients.hooked.has(client) || (client.inFlight?.count ?? 0) > 0
    for (const publishers of [hasToken, selection]) {
      clients.holdsPublishesOf = publishers
      const busy = [...clients.hooked, ...this.#select(publishers).filter(isPublishing)]
      await waitWhile(() => busy.some(isPublishing), limitMs)
    }
  }

  /** Lets readers catch up first. */
  async #close(selection: Selection): Promise<Client[]> {
    const { config, history } = this.#core
    const isResumable = history.shared !== undefined || savesHistory(config)
    const behind = this.#select(selection).filter(this.#isBehind)
    await waitWhile(() => behind.some(this.#isBehind), isResumable ? RESUMABLE_MS : PATIENCE_MS)
    const leaving = this.#select(selection)
    const spreadMs = Math.min(MAX_SPREAD_MS, leaving.length * SPREAD_PER_PAGE_MS)
    for (const client of leaving) {
      client.close(closeWith(CLOSES.draining, { retryMs: Math.floor(Math.random() * spreadMs) }))
    }
    return leaving
  }

  readonly #isBehind: Selection = (client) => {
    const { followers, history } = this.#core
    const hasUnread = client.lastRead?.some(({ channel, number }) => {
      const rule = history.rules.match(channel)
      return rule !== undefined && (history.log.read(channel, rule).newest?.number ?? 0) > number
    })
    return !client.closed && (hasUnread === true || followers.isBehind(client))
  }

  #select(selection: Selection): Client[] {
    return [...this.#core.clients.all()].filter(selection)
  }
}

/** Resolves when the condition is false, or after the limit. */
export async function waitWhile(condition: () => boolean, limitMs: number): Promise<void> {
  for (let waitedMs = 0; waitedMs < limitMs && condition(); waitedMs += POLL_MS)
    await sleep(POLL_MS)
}

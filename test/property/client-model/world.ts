import { formatPosition } from '../../../shared/protocol/position.ts'
import { Site, sleep, SUBTLE } from '../../support/client/site.ts'
import { Dice } from '../../support/model/dice.ts'
import { VirtualTime } from '../../support/model/virtual-time.ts'
import { NOW } from '../../support/token/tokens.ts'
import { Browser } from './browser.ts'
import { Channel } from './ledger.ts'
import { Members } from './members.ts'
import { MODES } from './modes.ts'
import { Page } from './page.ts'
import { Reader } from './reader.ts'

export const USERS = ['ann', 'bob']
export const ROOM = 'room:1'
/** The first three have history. Guests may have the last. */
export const NAMES = [ROOM, 'doc:1', 'doc:2', 'order:1', 'order:2', 'score:1']
/** Pages publish to these. */
export const FORMS = ['form:1', 'form:2']

/** It covers a channel for every user, whatever the token has. */
const BY_ROLE = 'order:2'
const ROLE = {
  user: `role:reader off resetchannels &${BY_ROLE} +subscribe +@stream`,
  'jwt-default-roles': 'reader',
}

/** Messages that each channel keeps. */
const KEPT = 12

/** A cookie is not refreshed, so it outlasts the sequence. */
const COOKIE_SECONDS = 3600

const hasHistory = (name) => /^(room|doc):/.test(name)

const beforeEachPush = (bytes) =>
  Buffer.from(bytes)
    .toString('latin1')
    .split(/(?<=\r\n)(?=>)/)
    .map((part) => Uint8Array.from(Buffer.from(part, 'latin1')))

/** The site draws no random numbers, which two builds would take in different orders. */
const FIXED_DICE = { unit: () => 0.5, pick: ([first]) => first, below: () => 0 }

/** Browsers and their pages in front of a real server and token route, and the truth that they are checked against. */
export class World {
  time = new VirtualTime(NOW * 1000)
  channels = NAMES.map((name) => new Channel(name))
  pages = []
  /** Also those that have been closed. */
  allPages = []
  allReaders = []
  /** The messages that pages have published, each with its `outcome` and the `senders` that the server has seen. */
  sent = []
  banned = new Set()
  /** The channels that a user has ever lost. */
  withdrawn = new Set()
  rechecked = new Set()
  /** The events of each handle. */
  traces = []
  /** The token route has been broken at some time. */
  wasFaulty = false
  #build
  #endFault

  constructor(setup, build) {
    const ids = new Dice(1)
    this.setup = setup
    this.#build = build
    this.time.replace(globalThis, 'crypto', {
      subtle: SUBTLE,
      getRandomValues: (bytes) => bytes.map((_, at) => (bytes[at] = ids.below(256))),
      randomUUID: () => `00000000-0000-4000-8000-${String(ids.below(1e12)).padStart(12, '0')}`,
    })
    this.site = new Site({
      dice: FIXED_DICE,
      guests: setup.guests,
      roomsHaveHistory: true,
      route: { concurrency: 32, grants: () => ({ lifetimeSeconds: setup.lifetimeSeconds }) },
      directives: {
        history: [
          `room:* count ${KEPT} age 86400`,
          `doc:* count ${KEPT} age 86400`,
          'form:* sender yes',
        ].map((line) => line.split(' ')),
        'presence-grace': '30',
        'ws-revocation': setup.revocation,
        ...(setup.hasRole && ROLE),
      },
    })
    const { delaysMs } = setup
    this.site.delayMs = () => delaysMs[Math.floor(this.time.nowMs / 97) % delaysMs.length]
    this.site.hasTry = setup.hasTry
    if (setup.splitsWrites) this.site.split = beforeEachPush
    this.#observe()
    this.timeline = { head: () => this.history.head, checkedEpoch: this.history.head.epoch }
    /** Positions that an application could have stored. */
    this.marks = [formatPosition(this.history.head)]
    this.members = new Members(this.site, ROOM, this.pages)
    this.browsers = setup.browsers.map(({ user, pages }) => {
      const hasCookie = MODES[pages[0].mode].source === 'cookie'
      const cookie = (name) => (hasCookie && name ? this.mint(name, COOKIE_SECONDS) : undefined)
      const browser = new Browser(this.site, user, cookie)
      for (const page of pages) this.pages.push(this.#load(browser, page, new Map()))
      return browser
    })
  }

  get backend() {
    return this.site.hosts[0]
  }

  get readers() {
    return this.pages.flatMap(({ readers }) => readers)
  }

  isAllowed(user, name) {
    return user === null ? name === 'score:1' : !this.site.forbidden.has(`${user} ${name}`)
  }

  /** A token for all that a user may have, as from an identity provider. */
  async mint(user, lifetimeSeconds = this.setup.lifetimeSeconds) {
    const allowed = (names) => names.filter((name) => this.isAllowed(user, name))
    return this.backend.issuer.token(user, {
      subscribe: allowed(NAMES),
      publish: allowed(FORMS),
      presence: allowed([ROOM]),
      lifetimeSeconds,
    })
  }

  /** Returns the function that records the events of a handle. */
  noter(page, label) {
    const events = []
    this.traces.push({ page, label, events })
    const name = label === 'room' ? ROOM : label.split(' ')[0]
    // Between two event streams, the denial for a recheck can precede the notice that explains it. The next token ends it.
    const mayBeDenied = () =>
      this.withdrawn.has(name) || (page.setup.sse && this.rechecked.has(name))
    const hasLogin = () => page.user && page.client.state.status !== 'denied'
    const isAllowed = () => hasLogin() && !this.wasFaulty && !mayBeDenied()
    return (event) => void events.push({ event, isAllowed: isAllowed() })
  }

  publish(channel, count) {
    if (!this.site.core) return
    for (let left = count; left > 0; left--) {
      const isKept = hasHistory(channel.name)
      const number = (isKept ? this.history.head.number : channel.published.length) + 1
      this.site.publish(channel.name, number)
      channel.published.push(number)
      channel.floor = Math.max(channel.floor, channel.published.at(-KEPT - 1) ?? 0)
    }
    this.marks.push(formatPosition(this.history.head))
  }

  trim(channel) {
    if (!this.site.core || !hasHistory(channel.name)) return
    this.history.trim(channel.name, this.history.rules.match(channel.name))
    channel.floor = channel.published.at(-1) ?? 0
  }

  subscribe(page, channel, style, from) {
    const own = hasHistory(channel.name) ? style : 'plain'
    const note = this.noter(page, `${channel.name} ${own}`)
    const reader = new Reader(page, channel, own, from, this.timeline, note)
    page.readers.push(reader)
    this.allReaders.push(reader)
    return reader
  }

  unsubscribe(reader) {
    const { readers } = reader.page
    if (reader.channel.name === ROOM) this.members.release(reader.page)
    readers.splice(readers.indexOf(reader), 1)
    reader.close()
  }

  remount(reader) {
    if (reader.channel.name === ROOM) this.members.release(reader.page)
    reader.remount()
  }

  /** A page publishes. */
  send(page, name, retry) {
    const message = { page, name, retry, senders: [] }
    const settled = (outcome) => (message.outcome = outcome)
    page.client.publish(name, this.sent.push(message) - 1, { retry }).then(
      () => settled('published'),
      (error) => settled(error.causeCode === 'UNKNOWN' ? 'unknown' : 'rejected'),
    )
    return message
  }

  /** Loads a page again, with the same channels. */
  reload(page) {
    this.members.release(page)
    page.close()
    const next = this.#load(page.browser, page.setup, page.storage)
    this.pages[this.pages.indexOf(page)] = next
    for (const { channel, style } of page.readers) this.subscribe(next, channel, style, 'now')
  }

  /** @param isNewEpoch As after a failover behind gateways: the kept messages and their numbers stay. */
  cut(isNewEpoch) {
    if (!this.site.core) return
    this.site.cut()
    const { epoch, number } = this.history.head
    if (isNewEpoch) this.history.head = { epoch: epoch + 1, number }
  }

  restart(isClean, downMs) {
    if (!this.site.core) return
    for (const message of this.sent) message.wasRestarted ??= !message.outcome || undefined
    this.site.stop(isClean)
    setTimeout(() => {
      const { epoch, number } = this.history.head
      this.site.start()
      this.#observe()
      // The ledgers need numbers that never repeat.
      this.history.head = { epoch: epoch + 1, number }
      for (const channel of this.channels) channel.floor = channel.published.at(-1) ?? 0
    }, downMs)
  }

  /** Breaks the token route for a time. */
  fail(kind, ms) {
    const { site } = this
    const only = (part, fault) => (name) => name.includes(part) && fault()
    const thrown = () => Promise.reject(new Error('no database'))
    this.endFault()
    this.wasFaulty = true
    Object.assign(
      site,
      {
        down: { intercept: () => ({ status: 502 }) },
        busy: { intercept: () => ({ status: 503, headers: { 'retry-after': '2' } }) },
        csrf: { intercept: () => ({ status: 419 }) },
        slow: { intercept: () => sleep(3000) },
        throws: { lookup: thrown },
        'throws for some': { lookup: only(':1', thrown) },
      }[kind],
    )
    this.#endFault = setTimeout(() => this.endFault(), ms)
  }

  endFault() {
    clearTimeout(this.#endFault)
    Object.assign(this.site, { intercept: () => undefined, lookup: () => undefined })
  }

  /** Gives a user a channel, or takes it away. @param how The backend's call that follows a removal. */
  toggle(user, name, how) {
    const key = `${user} ${name}`
    const { backend, site } = this
    if (!site.core || (this.setup.hasRole && name === BY_ROLE)) return
    if (site.forbidden.delete(key)) return void backend.recheck(user)
    site.forbidden.add(key)
    this.withdrawn.add(name)
    if (how === 'recheckChannel') void backend.recheckChannel(name)
    else if (how === 'removeMember') void backend.removeMember(name, user)
    else void backend.recheck(user)
  }

  toggleBan(user) {
    if (!this.site.core) return
    if (this.banned.delete(user)) return void this.backend.unban(user)
    this.banned.add(user)
    void this.backend.ban(user)
  }

  /** @param isRevoked False: the session only expires, and the pages learn of it from the route. */
  signOut(browser, isRevoked) {
    if (!browser.user) return
    if (isRevoked && this.site.core) void this.backend.signOut(browser.user)
    browser.user = null
    for (const page of this.pages) if (page.browser === browser) page.user = undefined
  }

  signIn(browser, user) {
    browser.user = user
    for (const page of this.pages.filter((each) => each.browser === browser)) {
      page.scope.resume()
      // A provider has a client for each user.
      if (page.mode.isProvider && page.loadedAs !== user) this.reload(page)
      else page.signIn()
    }
  }

  async end() {
    for (const page of this.pages) page.close()
    this.site.release()
    await this.time.pass(6000)
    void this.site.core?.stop()
    this.time.restore()
  }

  #load(browser, setup, storage) {
    const id = this.allPages.length
    const page = new Page(this, browser, setup, { build: this.#build, storage, id })
    this.allPages.push(Object.assign(page, { loadedAs: browser.user }))
    return page
  }

  #observe() {
    this.history = this.site.core.history
    const { log } = this.history
    const append = log.append.bind(log)
    log.append = (name, rule, message) => {
      if (FORMS.includes(name)) this.sent[message.payload].senders.push(message.sender)
      return append(name, rule, message)
    }
  }
}

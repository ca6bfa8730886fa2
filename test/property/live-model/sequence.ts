// One seed's run: writes and faults, then calm, and the check that every live page equals the database. `bound.ts` checks throughout.

import { isDeepStrictEqual } from 'node:util'
import { sleep, SUBTLE } from '../../support/client/site.ts'
import { Dice } from '../../support/model/dice.ts'
import { VirtualTime } from '../../support/model/virtual-time.ts'
import { NOW } from '../../support/token/tokens.ts'
import { Application } from './application.ts'
import { installDom } from './element.ts'
import { Page } from './page.ts'
import { CHANNELS, VIEWS } from './views.ts'

const USERS = ['ann', 'bob', 'cy']
const PAUSES_MS = [0, 0, 5, 30, 100, 400, 1500, 5000]

/** The promise: so long after the last fault, every page is right. */
const CALM_MS = 120_000
/** In this further time, a list with a maximum age sends at most so many requests, and any other none. */
const QUIET = { ms: 70_000, requests: 3 }

function write({ application, dice }, instance = application.pick()) {
  if (!instance) return
  for (let count = dice.pick([1, 1, 2, 4, 8]); count > 0; count--)
    void application.write(instance, dice.pick(Object.values(CHANNELS).flat()))
}

/** Each lasts until its promise resolves. */
export const FAULTS = {
  async 'failing loads'({ application, dice }) {
    application.failing = dice.pick([0.5, 1])
    await sleep(dice.pick([500, 5000, 40_000]))
    application.failing = 0
  },
  async 'slow loads'({ application, dice }) {
    application.slowestMs = dice.pick([3000, 3000, 40_000])
    await sleep(dice.pick([2000, 20_000]))
    application.slowestMs = 300
  },
  async 'hung loads'({ application, dice }) {
    application.hanging = dice.pick([0.3, 1])
    await sleep(dice.pick([500, 5000, 70_000]))
    application.hanging = 0
  },
  /** A worker dies after its commit, and nothing reports that. */
  async 'lost publishes'({ application, dice }) {
    application.commit(dice.pick(CHANNELS.changing))
    await sleep(dice.pick([0, 80_000]))
  },
  async caches({ application, dice }) {
    for (let count = dice.pick([1, 5, 20]); count > 0; count--) {
      application.cache = structuredClone(application.rows)
      await sleep(dice.pick([1000, 10_000]))
    }
    application.cache = undefined
  },
  /** Many other pages reload too, so the server assigns late times. */
  async crowds({ application, dice }) {
    const slots = application.pick()?.core.reloadSlots
    if (!slots) return
    slots.take = () => dice.below(30_000)
    await sleep(dice.pick([5000, 40_000]))
    delete slots.take
  },
  async 'offline pages'({ pages, dice }) {
    const page = dice.pick(pages)
    page.setOffline(true)
    await sleep(dice.pick([100, 10_000, 70_000]))
    page.setOffline(false)
  },
  async 'hidden pages'({ pages, dice }) {
    const page = dice.pick(pages)
    page.setHidden(true)
    await sleep(dice.pick([1000, 20_000, 100_000]))
    page.setHidden(false)
  },
  async restarts({ application, dice }, instance = application.pick()) {
    if (!instance?.isWatched || !instance.isServing) return
    instance.isServing = false
    while (instance.requests > 0 || !instance.isWatched) await sleep(10)
    instance.stop(true)
    await sleep(dice.pick([10, 2000, 20_000]))
    instance.start()
  },
  /** The report of the second loss is still held back at the restart. */
  async 'failed publishes before a restart'(world) {
    const instance = world.application.pick()
    for (const _ of 'ab') {
      if (!instance?.isWatched || !instance.isServing) return
      instance.isIsolated = true
      instance.syncLink()
      write(world, instance)
      await sleep(100)
      instance.isIsolated = false
      instance.syncLink()
      await sleep(world.dice.pick([10, 700]))
    }
    await FAULTS.restarts(world, instance)
  },
  /** Between a commit and its publish or recheck. */
  async crashes(world) {
    const { application, dice } = world
    const instance = application.pick()
    if (!instance?.isWatched) return
    if (dice.oneIn(3)) void application.toggleMember(instance, dice.pick(USERS))
    else write(world, instance)
    instance.stop(false)
    await sleep(dice.pick([10, 2000, 20_000]))
    instance.start()
  },
  async 'outages of Redis'({ application: { redis, instances }, dice }) {
    if (!redis.isUp) return
    const sync = () => instances.forEach((instance) => instance.syncLink())
    redis.isUp = false
    sync()
    await sleep(dice.pick([300, 3000, 25_000]))
    if (dice.oneIn(3)) redis.flush()
    redis.isUp = true
    sync()
  },
  async partitions({ application, dice }) {
    const instance = application.pick()
    if (!instance || instance.isIsolated) return
    instance.isIsolated = true
    instance.syncLink()
    await sleep(dice.pick([300, 3000, 25_000]))
    instance.isIsolated = false
    instance.syncLink()
  },
}

const EVENTS = [
  ...Array(6).fill(write),
  ({ application, dice }, instance = application.pick()) =>
    instance && void application.toggleMember(instance, dice.pick(USERS)),
  ({ pages, dice }) => dice.pick(pages).view.browse?.(),
]

function problemOf({ view, user, kind }, application) {
  const { status } = view.state()
  const name = `a page with ${kind}`
  view.bound?.check()
  if (view.bound?.violation) return `${name} ${view.bound.violation}`
  if (!application.isMember(user))
    return status === 'denied' ? undefined : `${name} is ${status} for a removed member`
  if (status !== 'live') return `${name} is ${status}`
  return isDeepStrictEqual(view.shown(), view.expected(application.rows))
    ? undefined
    : `${name} is live and wrong`
}

/** Each seed leaves some faults out, so that the others meet more often. @returns The first violation. */
export async function play(seed, { faults = [], views = Object.keys(VIEWS) } = {}) {
  const dice = new Dice(seed)
  const time = new VirtualTime(NOW * 1000)
  time.replace(Math, 'random', dice.unit)
  time.replace(globalThis, 'crypto', {
    subtle: SUBTLE,
    getRandomValues: (bytes) => bytes.map((_, at) => (bytes[at] = dice.below(256))),
    randomUUID: () => `00000000-0000-4000-8000-${String(dice.below(1e12)).padStart(12, '0')}`,
  })
  installDom(time)
  // A removed member's page warns of a mistake in the setup.
  time.replace(console, 'warn', () => undefined)
  const application = new Application(dice)
  const pages = []
  const world = { application, dice, pages }
  const open = (kind = dice.pick(views)) =>
    pages.push(new Page(application, dice, dice.pick(USERS), kind))
  try {
    await time.pass(1500)
    for (const kind of [...views, dice.pick(views)]) open(kind)
    const names = faults.length > 0 ? faults : Object.keys(FAULTS).filter(() => dice.oneIn(3))
    const running = new Set()
    for (let steps = 4 + dice.below(30); steps > 0; steps--) {
      if (names.length > 0 && dice.oneIn(4)) {
        const fault = FAULTS[dice.pick(names)](world).then(() => running.delete(fault))
        running.add(fault)
      } else if (dice.oneIn(15) && application.pick()) open()
      else dice.pick(EVENTS)(world)
      await time.pass(dice.pick(PAUSES_MS))
    }
    while (running.size > 0) await time.pass(500)
    await time.pass(CALM_MS)
    const problem = () => pages.map((page) => problemOf(page, application)).find(Boolean)
    const wrong = problem()
    if (wrong) return wrong
    const before = pages.map(({ requests }) => requests)
    await time.pass(QUIET.ms)
    const busy = pages.find(
      ({ requests, view }, at) => requests - before[at] > (view.hasAge ? QUIET.requests : 0),
    )
    return busy ? `a page with ${busy.kind} keeps sending requests` : problem()
  } finally {
    for (const { client, view } of pages) {
      // Node.js keeps the listeners of a signal that never aborts.
      view.close?.()
      client.close()
    }
    for (const instance of application.instances) if (instance.core) instance.stop(false)
    await time.pass(41_000)
    time.restore()
  }
}

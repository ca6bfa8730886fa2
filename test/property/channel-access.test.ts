// Memberships change while pages navigate, token requests are slow or fail, and other clients replay every token that was ever issued.

import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { defineChannels } from '../../server/backend/index.ts'
import { claimsOf } from '../../shared/token/decode.ts'
import { SubscriptionStore } from '../../web/bindings/store/index.ts'
import { connectBrowser } from '../support/client/browser-client.ts'
import {
  openPage,
  printedLines,
  shown,
  startApplication,
  tokenRequest,
} from '../support/application/declared.ts'
import { Dice } from '../support/model/dice.ts'
import { scaled } from '../support/model/scale.ts'

const USERS = ['ann', 'bob']
const ORGS = ['1', '2', '3']
const CHANNELS = ORGS.flatMap((org) => [`org:${org}:orders`, `org:${org}`])
const TRICKS = [
  'org:*:orders',
  'org:*',
  '*',
  'org:[123]',
  'org:?',
  'org:1:x:orders',
  'org:\\1',
  'org:1 *',
]
const orgOf = (channel) => channel.split(':')[1]

/** The public limits would throttle the clients that replay tokens, which share an address with the pages. */
const directives = { 'http-bind': '127.0.0.1', 'auth-failure-delay': 0 }

/** @param isLate The mutant: the token's time is taken after the callbacks. @returns The violations. */
async function play(seed, isLate = false) {
  printedLines()
  const dice = new Dice(seed)
  const members = new Set(USERS.flatMap((user) => ORGS.map((org) => `${user} ${org}`)))
  /** For each membership that has ended, the step at which its recheck returned. */
  const ended = new Map()
  const violations = []
  const tokens = []
  const faults = { lookups: undefined, release: () => {}, callbacks: false, route: false }
  let step = 0

  async function subscribe(user, { org }) {
    // Names with globs are granted, so only their being literal keeps them harmless.
    const answer = !ORGS.includes(org) || members.has(`${user} ${org}`)
    await Promise.resolve(faults.lookups)
    if (faults.callbacks && org === '2') throw new Error('no database')
    return answer
  }
  const channels = defineChannels({
    'org:{org}:orders': { history: true, subscribe },
    'org:{org}': { subscribe },
  })
  const { respcast, origin, route } = await startApplication(channels, { directives })
  const url = `${origin}/respcast/ws`

  async function issue(request) {
    if (faults.route) throw new Error('502')
    const user = request.headers.get('user')
    let token = await (await route(request)).text()
    if (isLate) {
      const { respcast: grants, respcast_status } = claimsOf(token)
      token = await respcast.token(user, { ...grants, claims: { respcast_status } })
    }
    tokens.push({ user, token })
    return new Response(token)
  }

  /** @param since When the message was published, or was asked for. */
  function delivered(user, channel, since) {
    if (since > (ended.get(`${user} ${orgOf(channel)}`) ?? Infinity))
      violations.push(`${user} got ${channel}`)
  }

  const pages = USERS.map((user) => {
    const { client } = openPage(url, issue, user, { reconnect: { baseMs: 10, maxMs: 200 } })
    return { user, client, views: new Map() }
  })
  function navigate({ user, client, views }, channel) {
    views.get(channel)?.end()
    if (views.delete(channel)) return
    const received = []
    const onMessage = ({ data }) => (received.push(data), delivered(user, channel, data))
    const view = shown(new SubscriptionStore(client, channel, { onMessage }))
    views.set(channel, Object.assign(view, { received }))
  }

  const replayers = []
  async function replay({ user, token }) {
    const client = connectBrowser(url, { token, codec: 'json', reconnect: { maxAttempts: 0 } })
    replayers.push(client)
    if (replayers.length > 12) replayers.shift().close()
    for (const name of ['error', 'denied']) client.on(name, () => undefined)
    const hear = ({ channel, data }) => delivered(user, channel, data)
    const since = ++step
    const attempts = [
      ...CHANNELS.map((name) => client.subscribe(name, hear).ready),
      ...TRICKS.map((name) => client.psubscribe(name, hear).ready),
    ]
    await Promise.allSettled(attempts)
    for (const name of CHANNELS)
      if ((await client.history(name).catch(() => [])).length > 0) delivered(user, name, since)
  }

  async function publishAll() {
    const at = ++step
    for (const channel of CHANNELS) await respcast.publish(channel, at)
    return at
  }
  const release = () => (faults.release(), (faults.lookups = undefined))
  /** Channels that were ever forbidden, and so may have shown an error. */
  const changed = new Set()

  const steps = [
    () => navigate(dice.pick(pages), dice.pick(CHANNELS)),
    async () => {
      const user = dice.pick(USERS)
      const key = `${user} ${dice.pick(ORGS)}`
      changed.add(key)
      const isRemoved = members.delete(key)
      if (!isRemoved) {
        members.add(key)
        ended.delete(key)
      }
      await respcast.recheck(user)
      if (isRemoved) ended.set(key, ++step)
    },
    () =>
      void issue(tokenRequest([...CHANNELS, ...TRICKS], dice.pick(USERS))).catch(() => undefined),
    () => {
      if (faults.lookups) release()
      else faults.lookups = new Promise((resolve) => (faults.release = resolve))
    },
    () => ([faults.callbacks, faults.route] = [dice.oneIn(3), dice.oneIn(4)]),
    () => tokens.length > 0 && replay(dice.pick(tokens.slice(dice.oneIn(2) ? -2 : 0))),
  ]
  for (const page of pages) navigate(page, dice.pick(CHANNELS))
  for (let count = 0; count < 80; count++) {
    await Promise.resolve(dice.pick(steps)())
    await sleep(dice.pick([1, 1, 5, 30]))
    await publishAll()
  }

  release()
  faults.callbacks = faults.route = false
  const views = pages.flatMap(({ user, views: own }) =>
    [...own].map(([channel, view]) => ({ view, channel, key: `${user} ${orgOf(channel)}` })),
  )
  if (!isLate) {
    await expect
      .poll(() => views.map(({ view }) => view().status), { timeout: 60_000 })
      .toEqual(views.map(({ key }) => (members.has(key) ? 'live' : 'denied')))
    const last = await publishAll()
    for (const { view, key, channel } of views) {
      if (members.has(key)) await expect.poll(() => view.received).toContain(last)
      if (!changed.has(key) && view.errors.size > 0) violations.push(`an error in ${channel}`)
    }
  }
  for (const each of [...tokens]) await replay(each)
  for (const client of replayers) client.close()
  return violations
}

const SEEDS = Array.from({ length: scaled(6) }, (_, at) => at + 1)

test.each(SEEDS)(
  'after a recheck nothing forbidden arrives, and all else is live (seed %i)',
  async (seed) => {
    expect(await play(seed)).toEqual([])
  },
)

test("the property fails if the token's time is taken after the callbacks", async () => {
  let violations = []
  for (let seed = 1; seed <= 20 && violations.length === 0; seed++)
    violations = await play(seed, true)
  expect(violations[0]).toContain(' got org:')
})

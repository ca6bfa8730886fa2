// The callback budget tells a tenant that hangs from a service that is slow, and both from a database that queues. All times are virtual.

import { describe, expect, test } from 'vitest'
import { BusySite, numbers, pass, sleep } from './busy-site.ts'

const AUTO = { concurrency: 'auto' }

const FAMILIES = ['doc', 'order', 'room']

/** The names of a page. */
const NAMES = {
  'one name': (org) => [`org:${org}`],
  'many names': (org, at) => numbers(5).map((id) => `org:${org}:doc:${at}-${id}`),
  'names without a tenant': (org, at) => numbers(5).map((id) => `doc:${org}-${at}-${id}`),
  'three families': (org, at) => numbers(5).map((id) => `${FAMILIES[id % 3]}:${org}-${at}-${id}`),
  "everybody's name": () => ['doc:news'],
}

const TROUBLES = {
  hangs: () => new Promise(() => {}),
  'hangs until its signal': (signal) =>
    new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason))),
  'denies at its signal': (signal) =>
    new Promise((resolve) => signal.addEventListener('abort', resolve)),
  'takes 8 s': () => sleep(8000),
}

const outcomeOf = (pages) => ({
  shed: pages.reduce((sum, { shed }) => sum + shed, 0),
  seconds: Math.max(...pages.map(({ liveMs }) => liveMs)) / 1000,
})

function expectLive(pages, withinSeconds) {
  const { shed, seconds } = outcomeOf(pages)
  expect(shed).toBe(0)
  expect(seconds).toBeLessThanOrEqual(withinSeconds)
}

/** Opens 40 pages for each tenant whose `step` is in trouble. The other lookups take 20 ms. */
function troubled(site, { step = 'subscribe', trouble = 'hangs', names, tenants = 1, areGuests }) {
  site.lookup = (call) =>
    call.step === step && (call.org === 'well' ? sleep(20) : TROUBLES[trouble](call.signal))
  return numbers(40 * tenants).map((at) => {
    const org = `ill${at % tenants}`
    return site.open(areGuests ? null : `${org}-${at}`, NAMES[names](org, at), org)
  })
}

describe('beside a tenant in trouble', () => {
  const usual = { step: 'subscribe', trouble: 'hangs', tenants: 1, areGuests: false }

  test.each(
    [
      { names: 'one name' },
      { names: 'many names' },
      { names: 'names without a tenant' },
      { names: 'three families' },
      { names: "everybody's name" },
      { names: 'one name', tenants: 3 },
      { names: 'many names', tenants: 3 },
      { names: 'many names', trouble: 'hangs until its signal' },
      { names: 'names without a tenant', trouble: 'denies at its signal' },
      { names: 'many names', trouble: 'takes 8 s' },
      { names: 'one name', step: 'user', tenants: 3 },
      { names: 'names without a tenant', step: 'user' },
      { names: "everybody's name", step: 'user' },
      { names: 'one name', step: 'grants', tenants: 3 },
      { names: "everybody's name", step: 'grants' },
      { names: 'names without a tenant', areGuests: true, tenants: 3 },
    ].map((row) => ({ ...usual, ...row })),
  )(
    'pages open in about a second: $step $trouble, for $names of $tenants (guests: $areGuests)',
    async (row) => {
      const site = new BusySite(AUTO)
      troubled(site, row)
      const pages = []
      for (const seconds of [0.01, 2, 4, 27, 3]) {
        await pass(seconds)
        for (const _ of numbers(5))
          pages.push(site.open(`u${pages.length}`, NAMES[row.names]('well', pages.length), 'well'))
      }
      await pass(2)
      expectLive(pages, 1.5)
    },
  )

  test.each(['subscribe', 'user'])(
    'the first other page opens after ten minutes in which every %s hung',
    async (step) => {
      const site = new BusySite(AUTO)
      troubled(site, { ...usual, step, names: 'many names' })
      await pass(600)
      // The ceiling of a tenant, one more wave, and a probe every 10 s.
      expect(site.mostRunning).toBeLessThanOrEqual(64 + 16 + 60)
      const page = site.open('ann', ['org:well:doc:1'], 'well')
      await pass(1)
      expectLive([page], 1)
    },
  )

  test.each([
    ['a guest', null, true],
    ['a member of both', 'ill0-39', false],
  ])('%s opens a page of another', async (_who, user, areGuests) => {
    const site = new BusySite(AUTO)
    troubled(site, { ...usual, names: 'one name', areGuests })
    await pass(7)
    const page = site.open(user, ['org:well'], 'well')
    await pass(1)
    expectLive([page], 1)
  })

  test('answers for the others do not let its callbacks pile up', async () => {
    const site = new BusySite(AUTO)
    troubled(site, { ...usual, names: 'many names' })
    const pages = []
    for (const at of numbers(60)) {
      pages.push(site.open(`u${at}`, NAMES['many names']('well', at), 'well'))
      await pass(3)
    }
    expectLive(pages, 1.5)
    // The regular slots are filled again every 30 s.
    expect(site.mostRunning).toBeLessThanOrEqual(96 + 6 * 16)
  })

  test('its own pages return when it recovers, although its callbacks never end', async () => {
    const site = new BusySite(AUTO)
    const pages = troubled(site, { ...usual, names: 'many names' })
    await pass(40)
    site.lookup = () => sleep(20)
    await pass(30)
    expect(outcomeOf(pages).seconds).toBeLessThan(70)
  })
})

/** Opens 200 pages with 5 channels. */
const burst = (site, names = 'names without a tenant', userOf = (at) => `u${at}`) =>
  numbers(200).map((at) => site.open(userOf(at), NAMES[names]('well', at), 'well'))

const serve = (site, lookup, only = 'subscribe') =>
  (site.lookup = ({ step }) => step === only && lookup())

describe('a healthy service takes the first burst of a process', () => {
  test.each([
    ['200 ms', 6, () => 200],
    ['200 ms, for one tenant', 6, () => 200, 'many names'],
    ['200 ms, for three families', 6, () => 200, 'three families'],
    ['200 ms, for guests', 6, () => 200, undefined, () => null],
    ['200 ms, for guests and users', 6, () => 200, undefined, (at) => (at % 4 ? null : `u${at}`)],
    ['50 ms', 3, () => 50],
    ['1 s', 7, () => 1000],
    ['1 s, for three families', 8, () => 1000, 'three families'],
    ['100 to 300 ms', 6, (dice) => 100 + dice.below(200)],
    ['200 ms on average', 6, (dice) => -200 * Math.log(1 - dice.unit()), 'three families'],
    ['400 ms, or 1 ms from a cache', 6, (dice) => dice.pick([1, 400])],
  ])('at %s, within %i s', async (_kind, seconds, latencyMs, names?, userOf?) => {
    const site = new BusySite(AUTO)
    serve(site, () => sleep(latencyMs(site.dice)))
    const pages = burst(site, names, userOf)
    await pass(seconds)
    expectLive(pages, seconds)
  })

  test.each(['user', 'grants'])('if %s takes 1 s', async (step) => {
    const site = new BusySite(AUTO)
    serve(site, () => sleep(1000), step)
    const pages = burst(site)
    await pass(6)
    expectLive(pages, 6)
  })

  test('while a tenant hangs', async () => {
    const site = new BusySite(AUTO)
    troubled(site, { names: 'many names', areGuests: false })
    site.lookup = ({ step, org }) =>
      step === 'subscribe' && (org === 'well' ? sleep(200) : TROUBLES.hangs())
    await pass(10)
    const pages = burst(site, 'many names')
    await pass(6)
    expectLive(pages, 6)
  })

  test('while the lookups of a tenant throw', async () => {
    const site = new BusySite(AUTO)
    site.lookup = ({ step, org }) =>
      step === 'subscribe' && (org === 'well' ? sleep(200) : Promise.reject(new Error('down')))
    const pages = numbers(200).map((at) => {
      site.open(`ill${at}`, NAMES['many names']('ill', at), 'ill')
      return site.open(`u${at}`, NAMES['many names']('well', at), 'well')
    })
    await pass(6)
    expectLive(pages, 6)
  })

  test('but backs off when it rejects the calls beyond its quota', async () => {
    const site = new BusySite(AUTO)
    let [calls, rejected] = [0, 0]
    serve(site, async () => {
      if (calls < 40) return (calls++, sleep(200).then(() => calls--))
      rejected++
      await sleep(3)
      throw new Error('status 429')
    })
    const pages = numbers(350).map((at) => site.open(`u${at}`, [`doc:${at}`]))
    await pass(6)
    expectLive(pages, 6)
    expect(rejected, 'about one step of growth').toBeLessThanOrEqual(32)
  })

  test('but never beyond a concurrency that the route sets', async () => {
    const site = new BusySite({ concurrency: 32 })
    serve(site, () => sleep(200))
    burst(site)
    await pass(6)
    expect(site.mostRunning).toBe(16)
  })
})

describe('without concurrency, a route keeps to about 32 callbacks', () => {
  test.each([
    { names: 'one name' },
    { names: 'many names' },
    { names: 'one name', tenants: 3 },
    { names: 'many names', trouble: 'hangs until its signal' },
    { names: 'one name', step: 'user' },
    { names: 'one name', step: 'grants' },
  ])('and pages open in about a second beside a tenant that hangs: %j', async (row) => {
    const site = new BusySite()
    troubled(site, row)
    const pages = []
    for (const seconds of [0.01, 2, 4, 27, 3]) {
      await pass(seconds)
      for (const _ of numbers(5))
        pages.push(site.open(`u${pages.length}`, NAMES[row.names]('well', pages.length), 'well'))
    }
    await pass(2)
    expectLive(pages, 1.5)
  })

  test.each(['names without a tenant', 'many names', 'three families'])(
    'and a service that takes 200 ms gets all of them, for %s',
    async (names) => {
      const site = new BusySite()
      serve(site, () => sleep(200))
      const pages = burst(site, names)
      await pass(7.5)
      expectLive(pages, 7.5)
      expect(site.mostRunning).toBe(32)
    },
  )

  test('when other families join one that has gained slots', async () => {
    const site = new BusySite()
    serve(site, () => sleep(200))
    const pages = burst(site).slice(0, 100)
    await pass(1.5)
    for (const at of numbers(100))
      pages.push(site.open(`v${at}`, [`${FAMILIES[1 + (at % 2)]}:${at}`]))
    await pass(12)
    expectLive(pages, 12)
    expect(site.mostRunning).toBeLessThanOrEqual(34)
  })

  test('but a burst does not shed a family whose only callback hangs', async () => {
    const site = new BusySite()
    site.lookup = ({ step, org }) =>
      step === 'subscribe' && (org === 'ill' ? TROUBLES.hangs() : sleep(200))
    site.open('bob', ['room:0'], 'ill').close()
    await pass(3)
    burst(site)
    await pass(2.3)
    const page = site.open('ann', ['room:1'], 'well')
    await pass(1)
    expectLive([page], 1)
  })

  test('when the database stalls', async () => {
    const site = new BusySite()
    serve(site, () => sleep(3000))
    burst(site)
    await pass(9)
    expect(site.mostRunning).toBe(32)
  })
})

test.each([200, 500])(
  'three families that share a pool of ten gain no slots, at %i ms',
  async (ms) => {
    const site = new BusySite(AUTO)
    serve(
      site,
      site.pool(() => ms),
    )
    for (const at of numbers(40)) {
      site.open(
        `u${at}`,
        numbers(9).map((id) => `${FAMILIES[id % 3]}:${at}-${id}`),
      )
      await pass(0.01)
    }
    await pass(20)
    expect(site.mostRunning).toBeLessThanOrEqual(32)
  },
)

describe('a pool of ten gets at most 100 queued queries, and recovers', () => {
  test.each([
    { queryMs: 2000, healthySeconds: 0, hasCache: false },
    { queryMs: 2000, healthySeconds: 1.5, hasCache: false },
    { queryMs: 2000, healthySeconds: 4, hasCache: true },
    { queryMs: 6000, healthySeconds: 0, hasCache: true },
    { queryMs: 500, healthySeconds: 0, hasCache: false },
  ])(
    'at $queryMs ms, after $healthySeconds s of growth (cache: $hasCache)',
    async ({ queryMs, healthySeconds, hasCache }) => {
      const site = new BusySite(AUTO)
      if (healthySeconds > 0) {
        serve(site, () => sleep(200))
        burst(site, 'three families')
        await pass(healthySeconds)
        expect(site.mostRunning).toBeGreaterThan(64)
      }
      let ms = queryMs
      const query = site.pool(() => ms)
      serve(site, () => !(hasCache && site.dice.oneIn(2)) && query())
      const pages = []
      // Each of 150 pages moves to another channel every 5 s.
      for (const at of numbers(30 * 70)) {
        pages[at % 150]?.close()
        pages[at % 150] = site.open(`u${at % 150}`, [`${FAMILIES[at % 3]}:${at}`])
        if (at % 3 === 0) await pass(0.1)
      }
      expect(site.mostQueued).toBeLessThanOrEqual(100)
      ms = 1
      await pass(20)
      expect(outcomeOf(pages).seconds).toBeLessThan(Infinity)
    },
  )
})

// The bounds of the callback budget: how long healthy pages wait, and how many callbacks run. All times are virtual.

import { describe, expect, test } from 'vitest'
import { variants } from '../../support/variants.ts'
import { BusySite, numbers, pass, sleep } from './busy-site.ts'

const AUTO = { concurrency: 'auto' }

const PREFIXES = ['doc', 'order', 'room']

/** The names of a page. */
const NAMES = {
  'one name': (org) => [`org:${org}`],
  'many names': (org, at) => numbers(5).map((id) => `org:${org}:doc:${at}-${id}`),
  'two templates': (org, at) => [`org:${org}`, ...NAMES['many names'](org, at)],
  'names without a tenant': (org, at) => numbers(5).map((id) => `doc:${org}-${at}-${id}`),
  'three templates': (org, at) => numbers(5).map((id) => `${PREFIXES[id % 3]}:${org}-${at}-${id}`),
}

const TROUBLES = {
  hangs: () => new Promise(() => {}),
  'hangs until its signal': (signal) =>
    new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason))),
  'denies at its signal': (signal) =>
    new Promise((resolve) => signal.addEventListener('abort', resolve)),
  'takes 8 s': () => sleep(8000),
}

function expectLive(pages, withinSeconds) {
  expect(Math.max(...pages.map(({ liveMs }) => liveMs)) / 1000).toBeLessThanOrEqual(withinSeconds)
}

/** Opens pages for one tenant after another, whose `step` is in trouble. The other lookups take 20 ms. */
async function troubled(site, row) {
  const { step = 'subscribe', trouble = 'hangs', names = 'many names', tenants = 1 } = row
  site.lookup = (call) =>
    call.step === step && (call.org === 'well' ? sleep(20) : TROUBLES[trouble](call.signal))
  const pages = []
  for (const org of numbers(tenants).map((at) => `ill${at}`)) {
    for (const at of numbers(row.pages ?? 10))
      pages.push(site.open(row.areGuests ? null : `${org}-${at}`, NAMES[names](org, at), org))
    if (!row.atOnce) await pass(0.001)
  }
  return pages
}

describe.each(
  variants(
    [
      { tenants: 1, pages: 40, seconds: 2 },
      { tenants: 8, seconds: 2 },
      { tenants: 20, seconds: 15 },
    ],
    (_, at) => at === 1,
  ),
)('beside $tenants tenants in trouble, pages are live within $seconds s', (load) => {
  test.each([
    { names: 'one name' },
    { names: 'many names' },
    { names: 'many names', atOnce: true },
    { names: 'many names', concurrency: 'auto' },
    { names: 'many names', concurrency: 64 },
    { names: 'many names', trouble: 'denies at its signal' },
    { names: 'many names', trouble: 'takes 8 s' },
    { names: 'two templates' },
    { names: 'two templates', areGuests: true },
    { names: 'two templates', trouble: 'hangs until its signal' },
    { names: 'one name', step: 'user' },
    { names: 'one name', step: 'grants' },
  ])('%j', async (row) => {
    const site = new BusySite({ concurrency: row.concurrency })
    await troubled(site, { ...load, ...row })
    const pages = []
    for (const seconds of [0.01, 2, 4, 5, 22, 3]) {
      await pass(seconds)
      for (const _ of numbers(5)) {
        const user = row.areGuests ? null : `u${pages.length}`
        pages.push(site.open(user, NAMES[row.names]('well', pages.length), 'well'))
      }
    }
    await pass(load.seconds)
    expectLive(pages, load.seconds)
  })
})

describe('beside callbacks that never end', () => {
  test.each([
    ["a member of their tenant opens another's page", 'ill0-0', 'org:well:doc:1'],
    ["another user opens a page of one user's tenant", 'ann', 'org:ill0:doc:1'],
    ['a page opens in another template', 'ann', 'room:1'],
  ])('%s', async (_what, user, name) => {
    const site = new BusySite()
    await troubled(site, { pages: 1 })
    await pass(7)
    const page = site.open(user, [name], 'well')
    await pass(2)
    expectLive([page], 2)
  })

  test.each([undefined, 16])(
    'of one channel, its tenant opens another (%s)',
    async (concurrency) => {
      const site = new BusySite({ concurrency })
      await troubled(site, { tenants: 0 })
      for (const at of numbers(40)) site.open(`v${at}`, ['org:1:doc:bad'], 'ill')
      await pass(2)
      const page = site.open('ann', ['org:1:doc:good'], 'well')
      await pass(2)
      expectLive([page], 2)
    },
  )

  test('of a tenant that had been busy, another opens its page', async () => {
    const site = new BusySite()
    site.lookup = ({ step }) => step === 'subscribe' && sleep(200)
    for (const at of numbers(200)) site.open(`v${at}`, NAMES['many names']('ill', at), 'ill')
    await pass(1)
    await troubled(site, { tenants: 0 })
    await pass(1)
    const page = site.open('ann', NAMES['many names']('well', 0), 'well')
    await pass(2)
    expectLive([page], 2)
  })

  test('a template that hangs for all leaves slots to the others', async () => {
    const site = new BusySite()
    await troubled(site, { names: 'names without a tenant', pages: 100 })
    await pass(60)
    const pages = numbers(100).map((at) => site.open(`u${at}`, [`room:${at}`], 'well'))
    await pass(2)
    expectLive(pages, 2)
  })

  test.each([1, 20])('those of %i tenants pile up no faster than the probes', async (tenants) => {
    const site = new BusySite()
    await troubled(site, { tenants, pages: 2 })
    const serveOthers = async (seconds) => {
      const pages = []
      for (const at of numbers(seconds / 3)) {
        pages.push(site.open(`u${at}`, NAMES['many names']('well', at), 'well'))
        await pass(3)
      }
      return pages
    }
    await serveOthers(600)
    const { running } = site
    expectLive(await serveOthers(600), 2)
    expect(site.running - running).toBeLessThanOrEqual(600 / 10)
  })

  test.each([1, 20])('the pages of %i tenants return when they recover', async (tenants) => {
    const site = new BusySite()
    const pages = await troubled(site, { tenants })
    await pass(40)
    site.lookup = () => sleep(20)
    await pass(60)
    expectLive(pages, 100)
  })
})

/** Opens 200 pages with 5 channels. */
const burst = (site, names = 'names without a tenant', userOf = (at) => `u${at}`) =>
  numbers(200).map((at) => site.open(userOf(at), NAMES[names]('well', at), 'well'))

const serve = (site, lookup, only = 'subscribe') =>
  (site.lookup = ({ step }) => step === only && lookup())

describe('a service that takes 200 ms gets the first burst of a process', () => {
  test.each([
    ['many tenants', 8, 'names without a tenant'],
    ['three templates', 8, 'three templates'],
    ['guests', 8, 'names without a tenant', () => null],
    ['one tenant', 9, 'many names'],
  ])('of %s within %i s, in at most 32 slots', async (_who, seconds, names, userOf?) => {
    const site = new BusySite()
    serve(site, () => sleep(200))
    const pages = burst(site, names, userOf)
    await pass(seconds)
    expectLive(pages, seconds)
    expect(site.mostRunning).toBeLessThanOrEqual(32)
    expect(pages.filter(({ shed }) => shed > 0)).toEqual([])
  })

  test('in half of the slots that the route sets', async () => {
    const site = new BusySite({ concurrency: 32 })
    serve(site, () => sleep(200))
    burst(site)
    await pass(6)
    expect(site.mostRunning).toBe(16)
  })
})

describe('with auto, a healthy service takes the first burst of a process', () => {
  test.each([
    ['200 ms', 6, () => 200],
    ['200 ms, for one tenant', 6, () => 200, 'many names'],
    ['200 ms, for three templates', 6, () => 200, 'three templates'],
    ['200 ms, for guests', 6, () => 200, undefined, () => null],
    ['50 ms', 3, () => 50],
    ['1 s', 7, () => 1000],
    ['1 s, for three templates', 8, () => 1000, 'three templates'],
    ['200 ms on average', 6, (dice) => -200 * Math.log(1 - dice.unit()), 'three templates'],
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
    await troubled(site, { pages: 40 })
    site.lookup = ({ step, org }) =>
      step === 'subscribe' && (org === 'well' ? sleep(200) : TROUBLES.hangs())
    await pass(10)
    const pages = burst(site, 'many names')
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
    expect(rejected).toBeLessThan(pages.length)
  })
})

describe.each(variants([undefined, 'auto']))(
  'with concurrency %s, a pool of ten',
  (concurrency) => {
    test.each([
      { queryMs: 500, hasCache: false },
      { queryMs: 2000, hasCache: false },
      { queryMs: 2000, hasCache: true },
      { queryMs: 6000, hasCache: true },
    ])(
      'queues at most 100 queries of $queryMs ms in two minutes, and recovers (cache: $hasCache)',
      async ({ queryMs, hasCache }) => {
        const site = new BusySite({ concurrency })
        let ms = queryMs
        const query = site.pool(() => ms)
        serve(site, () => !(hasCache && site.dice.oneIn(2)) && query())
        const pages = []
        // Each of 150 pages moves to another channel every 5 s.
        for (const at of numbers(30 * 120)) {
          pages[at % 150]?.close()
          pages[at % 150] = site.open(`u${at % 150}`, [`${PREFIXES[at % 3]}:${at}`])
          if (at % 3 === 0) await pass(0.1)
        }
        expect(site.mostQueued).toBeLessThanOrEqual(100)
        ms = 1
        await pass(20)
        expectLive(pages, 30)
      },
    )
  },
)

/** Pages, backends and servers are upgraded separately. Every mix with 0.4.0 works, and each guarantee needs only some new parts. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { DEFAULT_CONCURRENCY } from '../../../server/library/channels/callback-lane.ts'
import { buildServer } from '../../compatibility/support/commits.ts'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'
import { BACKEND_ENV } from '../../support/application/backend-library.ts'
import { numbers } from '../../support/client/client-bed.ts'
import { folderWith } from '../../support/folder.ts'
import { respcast, ROOT } from '../../support/process.ts'
import {
  settled,
  startApiServer,
  startRooms,
  urlOf,
} from '../../support/application/rooms-application.ts'

const AGES = ['old', 'new']
const MIXES = AGES.flatMap((client) =>
  AGES.flatMap((library) => AGES.map((server) => ({ client, library, server }))),
)

const roots = { old: folderWith({}, afterAll), new: ROOT }
const LIBRARY = { old: 'shared/backend/index.ts', new: 'server/library/index.ts' }
const parts = {}

beforeAll(async () => {
  await buildServer('47f8fe20', roots.old)
  for (const [age, root] of Object.entries(roots)) {
    parts[age] = {
      client: await import(join(root, 'web/client/index.ts')),
      library: await import(join(root, LIBRARY[age])),
      server: await startApiServer({ dist: join(root, 'dist') }),
    }
  }
})
afterAll(() => Promise.all(Object.values(parts).map(({ server }) => server.stop())))

const hasNew = (mix, ...names) => names.every((name) => mix[name] === 'new')

/** Runs a scenario in several mixes at once, and reports each that fails. */
async function expectInMixes(scenario, mixes = MIXES, serversOf = (_mix) => ({})) {
  const run = async (mix) => {
    const chosen = Object.entries(mix).map(([name, age]) => [name, parts[age][name]])
    await scenario(
      await startRooms({ ...Object.fromEntries(chosen), ...serversOf(mix) }),
      (...names) => hasNew(mix, ...names),
    )
  }
  const failures = []
  await Promise.all(
    mixes.map((mix) =>
      run(mix).catch((cause) => failures.push(new Error(JSON.stringify(mix), { cause }))),
    ),
  )
  if (failures.length > 0) throw new AggregateError(failures)
}

test('channels open, deliver, and end after a recheck in every mix', () =>
  expectInMixes((app) => app.expectRemoval(app.calls.recheck)))

test('one more channel costs one callback with a new client and library', () =>
  expectInMixes(async ({ open, state }, isNew) => {
    await open('a', 'b', 'c')
    state.callbacks = 0
    await open('d')
    expect(state.callbacks).toBe(isNew('client', 'library') ? 1 : 4)
  }))

test('a new client keeps a live channel while callbacks throw, and every mix recovers', () =>
  expectInMixes(async ({ open, subscribe, state }, isNew) => {
    const [held] = await open('held')
    state.callbacks = 0
    state.query = () => Promise.reject(new Error('the database is down'))
    const added = subscribe('added')
    // A further request shows that the page has acted on the first answer.
    await settled(() => state.callbacks).toBeGreaterThan(2)
    if (isNew('client')) await held.expectDelivery()
    else await held.expectStatus('pending')
    expect(added.subscription.status).toBe('pending')
    state.query = () => undefined
    await Promise.all([held.expectDelivery(), added.expectDelivery()])
    if (isNew('client')) expect(held.statuses).toEqual(['live'])
  }))

test('a new library bounds the callbacks of all pages together', () =>
  expectInMixes(
    async ({ pageOf, subscribe, user, state }, isNew) => {
      let [running, peak] = [0, 0]
      const stall = isNew('library')
        ? sleep(3_000)
        : Promise.resolve(settled(() => peak).toBeGreaterThan(DEFAULT_CONCURRENCY))
      state.query = async () => {
        peak = Math.max(peak, ++running)
        await stall
        running--
      }
      const pages = numbers(5).map((at) => pageOf(`${user}-${at}`))
      const rooms = pages.flatMap((page) => numbers(10).map((room) => subscribe(room, page)))
      await Promise.all([stall, ...rooms.map(({ subscription }) => subscription.ready)])
      expect(peak <= DEFAULT_CONCURRENCY).toBe(isNew('library'))
    },
    MIXES,
    (mix) => (hasNew(mix, 'library') ? { routeOptions: { concurrency: DEFAULT_CONCURRENCY } } : {}),
  ))

test('an early recheck settles with a new library and server', () =>
  expectInMixes(async ({ removeLate, calls }, isNew) => {
    const { kept, lost } = await removeLate(calls.recheck)
    if (isNew('library', 'server')) await lost.expectStatus('denied')
    else await sleep(22_000).then(lost.expectDelivery)
    await kept.expectDelivery()
  }))

test('a channel is denied with a reason, and live after an invitation, in every mix', () =>
  expectInMixes(async ({ open, subscribe, state, calls }) => {
    await open('lobby')
    state.closed.add('private')
    const room = subscribe('private')
    await room.expectStatus('denied')
    expect(room.denials[0]).toMatchObject({ code: 'NOPERM' })
    state.closed.clear()
    await calls.recheck()
    await room.expectDelivery()
  }))

test('with appDefaults, a new client reports a session that a CSRF check has ended', () =>
  expectInMixes(
    async ({ open, page, state, calls }, isNew) => {
      await open('a')
      const causes = []
      page.on('state', ({ cause }) => cause && causes.push(cause.name))
      state.status = 419
      await calls.recheck()
      if (isNew('client'))
        await settled(() => page.state).toMatchObject({
          status: 'denied',
          cause: { name: 'signed-out' },
        })
      else await settled(() => causes.slice(-5)).toEqual(Array(5).fill('token-failed'))
    },
    MIXES,
    () => ({ pageOptions: { appDefaults: true } }),
  ))

const WITH_RECHECK_CHANNEL = MIXES.filter((mix) => hasNew(mix, 'library', 'server'))

test('recheckChannel takes a channel from either client', () =>
  expectInMixes((app) => app.expectRemoval(app.calls.recheckChannel), WITH_RECHECK_CHANNEL))

test('either client keeps a channel that is still allowed after recheckChannel, until it settles', () =>
  expectInMixes(async ({ removeLate, calls }) => {
    const { lost } = await removeLate(calls.recheckChannel)
    expect(lost.denials).toEqual([])
    await lost.expectStatus('denied')
  }, WITH_RECHECK_CHANNEL))

test('recheckChannel fails at an old server', async () => {
  const { calls } = await startRooms({ server: parts.old.server })
  await expect(calls.recheckChannel('a')).rejects.toMatchObject({ code: 'NOTFOUND' })
})

test.each([
  ['RESP', (server) => ['--port', `${server.port}`]],
  ['HTTP', (server) => ['--url', urlOf(server)]],
])('the recheck command works with an old server over %s', async (_, flagsOf) => {
  const { server } = parts.old
  const { expectRemoval, user } = await startRooms({ server })
  const env = { ...BACKEND_ENV, RESPCAST_USERNAME: 'backend' }
  await expectRemoval(async () => {
    const { ended } = respcast({ onEnd: onTestFinished }, ['recheck', user, ...flagsOf(server)], {
      env,
    })
    const { code, output, errors } = await ended
    expect([code, output], errors).toEqual([0, `jwt:${user} is rechecked (1 session affected).\n`])
  })
})

async function startMixedFleet(...directives) {
  const upstream = `redis://127.0.0.1:${(await upstreamForTest()).port}`
  const fleet = {}
  for (const age of AGES) {
    fleet[age] = await startApiServer({ upstream, directives, dist: join(roots[age], 'dist') })
    onTestFinished(() => fleet[age].stop())
  }
  return fleet
}

test.each(['recheck', 'recheckChannel'])(
  'an old gateway enforces a %s of a new one, and is not fenced',
  async (name) => {
    const fleet = await startMixedFleet()
    const start = (age) =>
      startRooms({ server: fleet.new, pageServer: fleet.old, client: parts[age].client })
    const [bystander] = await (await start('new')).open('a')
    for (const age of AGES) {
      const { expectRemoval, calls } = await start(age)
      expect(await expectRemoval(calls[name])).toMatchObject({ sessions: 1 })
    }
    await bystander.expectDelivery()
    expect(bystander.statuses).toEqual(['live'])
    expect(await fleet.old.readiness()).toMatchObject({ isReady: true })
  },
)

test.each(['close', 'unsubscribe'])(
  'a page in a mixed fleet regains an allowed channel after recheckChannel, with ws-revocation %s',
  async (mode) => {
    const fleet = await startMixedFleet('--ws-revocation', mode)
    await expectInMixes(
      async ({ open, calls }) => {
        const [room] = await open('a')
        await calls.recheckChannel('a')
        await room.expectDelivery()
      },
      // A page that an old gateway only unsubscribes waits for its next token.
      MIXES.filter((mix) => hasNew(mix, 'library') && (mode === 'close' || hasNew(mix, 'server'))),
      (mix) => ({ server: fleet.new, pageServer: fleet[mix.server] }),
    )
  },
)

test('an early recheck at an old gateway settles at a new one', async () => {
  const fleet = await startMixedFleet()
  await Promise.all(
    AGES.map(async (age) => {
      const { removeLate, calls } = await startRooms({
        server: fleet.old,
        pageServer: fleet.new,
        client: parts[age].client,
      })
      const { kept, lost } = await removeLate(calls.recheck)
      await lost.expectStatus('denied')
      await kept.expectDelivery()
      expect(kept.denials).toEqual([])
    }),
  )
})

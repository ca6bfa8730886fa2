// What the jobs and the restarts of an embedding application do to its fleet.
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'
import { GRACEFUL, project, WAYS } from '../../support/application/embedding-process.ts'
import { freePort } from '../../support/network/free-port.ts'
import { respcast } from '../../support/process.ts'
import { callerAt } from '../../support/upstream/gateway-on.ts'
import { variant, variants } from '../../support/variants.ts'

const SECRET = { RESPCAST_JWT_SECRET: 'the-secret-of-all-instances-0123456789' }
const PUBLISH = "await respcast.publish('room:1', 'job'); await respcast.close()"

async function deployment(more = {}) {
  const { port } = await upstreamForTest()
  const directives = { upstream: `redis://127.0.0.1:${port}`, ...more }
  const redis = await callerAt({ port })
  await redis('CONFIG', 'SET', 'client-output-buffer-limit', 'pubsub 256mb 128mb 60')
  // Without persistence, an instance that lives for 2 s prints a warning.
  await redis('CONFIG', 'SET', 'save', '3600 1000000')
  /** Its shared users and revocations. */
  async function registers() {
    const [key] = await redis('KEYS', '*state')
    const names = (await redis('HKEYS', key)).filter((name) => name.includes(':')).toSorted()
    return [names, await redis('HMGET', key, ...names)]
  }
  return { directives, redis, registers }
}

const ready = (site) => expect.poll(() => site.call('publish', 'room:0', 0)).toBeNull()

describe.each(variants(WAYS))('with %s', (way) => {
  test('a script carries no ban from staging to production, and reaches its pages', async () => {
    const [staging, production] = [await deployment(), await deployment()]
    const [checkout, server] = [project(way, onTestFinished), project(way, onTestFinished)]
    const local = await checkout.site(GRACEFUL, staging.directives, SECRET)
    await ready(local)
    await local.call('ban', 'ann')
    await local.stop()
    const site = await server.site(GRACEFUL, production.directives, SECRET)
    const page = await site.page()
    expect(await checkout.job(PUBLISH, production.directives, SECRET)).toMatchObject({
      code: 0,
      errors: '',
    })
    await expect.poll(() => page.seen).toEqual(['job'])
    expect([await site.call('revocations'), page.room.status]).toEqual([
      { revocations: [] },
      'live',
    ])

    await checkout.job(
      "await respcast.ban('ann'); await respcast.close()",
      production.directives,
      SECRET,
    )
    await expect.poll(() => page.room.status).toBe('denied')
  })

  test("a job's snapshot has the position of its earlier publish", async () => {
    const { directives } = await deployment()
    await ready(await project(way, onTestFinished).site(GRACEFUL, directives, SECRET))
    const program = `
      await respcast.publish('room:1', 1)
      await respcast.read({ 'room:1': '0' }, { waitMs: 10_000 })
      const { from } = await respcast.snapshot('room:1', () => [])
      print(from === (await respcast.position('room:1')))
      await respcast.close()`
    const result = await project(way, onTestFinished).job(program, directives, SECRET)
    expect(result).toMatchObject({ code: 0, printed: [true] })
  })

  test('a job creates no namespace or file, and changes no user', async () => {
    const { directives, redis, registers } = await deployment()
    const { job, files } = project(way, onTestFinished)
    const early = await job(PUBLISH, directives, SECRET)
    expect([early.code, await redis('KEYS', '*state')]).toEqual([1, []])
    expect(early.errors).toContain('only once its HTTP server listens')

    const user = ['default off', 'reports on >a-long-password-of-reports &room:* +subscribe']
    await ready(await project(way, onTestFinished).site(GRACEFUL, { ...directives, user }, SECRET))
    const before = await registers()
    expect(before.join()).toContain('reports')
    for (const users of [{ user }, {}, { user: 'other on >a-long-password-of-others' }])
      expect(await job(PUBLISH, { ...directives, ...users }, SECRET)).toMatchObject({ code: 0 })
    expect([await registers(), files()]).toEqual([before, []])
  })

  test('a process that has called before it listens gets its folder then, and its loop goes on', async () => {
    const { directives } = await deployment()
    const first = await project(way, onTestFinished).site(GRACEFUL, directives, SECRET)
    const page = await first.page()
    const { site, files } = project(way, onTestFinished)
    const program = `
      void (async () => { for await (const { payload } of respcast.consume('room:1', { from: '0' })) console.log('got', payload) })()
      await respcast.publish('room:1', 1)
      void respcast.publish('room:1', 2)`
    const second = await site(program, directives, SECRET)
    await second.call('publish', 'room:1', 3)
    await expect.poll(() => page.seen).toEqual([1, 2, 3])
    await second.says('got 3')
    expect([second.output().match(/got \d/g), files(), second.log()]).toEqual([
      ['got 1', 'got 2', 'got 3'],
      ['.respcast'],
      '',
    ])
  })

  test('calls directly before and after listen succeed on an empty upstream', async () => {
    const { directives } = await deployment()
    const program = `
      void respcast.publish('room:1', 1)
      void listen()
      await respcast.publish('room:1', 2)
      print((await respcast.history('room:1', { order: 'asc' })).messages.map(({ payload }) => payload))
      close()`
    const result = await project(way, onTestFinished).job(program, directives, SECRET)
    expect(result).toMatchObject({ code: 0, printed: [['1', '2']] })
  })

  variant('a loop that begins long before the only instance listens gets no gap', async () => {
    const { directives } = await deployment()
    const { site } = project(way, onTestFinished)
    const first = await site(GRACEFUL, directives, SECRET)
    await ready(first)
    await first.stop()
    const program = `
      void (async () => { for await (const { payload } of respcast.consume('room:1')) console.log('got', payload) })()
      await respcast.position('room:1')
      await sleep(500)`
    const second = await site(program, directives, SECRET)
    await second.call('publish', 'room:1', 1)
    await second.says('got 1')
    expect(second.log()).toBe('')
  })

  test.each([
    [
      'closes its server beside a metrics server',
      `${GRACEFUL}; createServer(() => {}).listen(0, '127.0.0.1').unref()`,
      0,
    ],
    ['has no listener for SIGTERM', '', null],
  ])('an instance that %s ends, and no recheck waits for its lease', async (_, program, code) => {
    // A recheck that waited for this lease would fail.
    const { directives } = await deployment({ 'upstream-lease': 60 })
    const { site } = project(way, onTestFinished)
    const [leaving, other] = [
      await site(program, directives, SECRET),
      await site(GRACEFUL, directives, SECRET),
    ]
    for (const each of [leaving, other]) await each.page()
    expect((await leaving.stop()).code).toBe(code)
    expect(await other.call('recheck', 'ann', { timeoutMs: 15_000 })).toMatchObject({
      user: 'jwt:ann',
    })
  })

  test(
    'in an overlapping restart, requests that publish succeed, and the page misses nothing',
    { tags: 'linux' },
    async () => {
      const { directives } = await deployment()
      const { site } = project(way, onTestFinished)
      const variables = { ...SECRET, PORT: `${await freePort()}` }
      const old = await site(GRACEFUL, directives, variables)
      const page = await old.page()
      const next = await site(GRACEFUL, directives, variables)
      const numbers = Array.from({ length: 20 }, (_, at) => at)
      for (const at of numbers) {
        if (at === 10) await old.stop()
        expect(await next.call('publish', 'room:1', at)).toBeNull()
        await sleep(10)
      }
      await expect.poll(() => page.seen, { timeout: 30_000 }).toEqual(numbers)
      await expect.poll(() => page.room.status, { timeout: 30_000 }).toBe('live')
    },
  )
})

test('a request that SIGTERM cuts off makes the pages of other instances reload', async () => {
  const { directives } = await deployment({ 'upstream-lease': 5 })
  const { site } = project('embed', onTestFinished)
  const [leaving, other] = [
    await site('', directives, SECRET),
    await site(GRACEFUL, directives, SECRET),
  ]
  await ready(leaving)
  const page = await other.page()
  const { loads } = page
  void leaving.call('hang').catch(() => undefined)
  await leaving.says('hangs')
  expect((await leaving.stop()).code).toBeNull()
  await expect.poll(() => page.loads, { timeout: 90_000 }).toBeGreaterThan(loads)
})

test("an operator at one instance reaches another's pages, and the fleet gets no password", async () => {
  const { directives, registers } = await deployment()
  const [port, admin] = [
    await freePort(),
    { RESPCAST_ADMIN_PASSWORD: 'the-password-of-the-operator' },
  ]
  const start = () =>
    project('embed', onTestFinished).site(
      GRACEFUL,
      { ...directives, 'admin-port': port },
      { ...SECRET, ...admin },
    )
  await ready(await start())
  const page = await (await start()).page()
  const shell = (...args) =>
    respcast({ onEnd: onTestFinished }, [...args, '--url', `http://127.0.0.1:${port}`], {
      env: admin,
    }).ended
  expect((await shell('explain', 'ann', 'room:1')).output).toContain('is subscribed')
  expect(await shell('ban', 'ann')).toMatchObject({ code: 0 })
  await expect.poll(() => page.room.status).toBe('denied')
  expect((await registers()).join()).not.toContain('u:admin')
})

// A process without an upstream has Respcast's state only once it has had an HTTP server.
import { describe, test } from 'vitest'
import { GRACEFUL, project, WAYS } from '../../../../support/application/embedding-process.ts'
import { freePort } from '../../../../support/network/free-port.ts'
import { variants } from '../../../../support/variants.ts'

const TOKEN_REQUEST = { channels: ['room:1'] }
const METRICS = "createServer(() => {}).listen(0, '127.0.0.1').unref()"

describe.concurrent.for(variants(WAYS, (way) => way === 'embed'))('with %s', (way) => {
  test("a job's calls fail with the remedy, also beside a metrics server, and the site can start meanwhile", async ({
    expect,
    onTestFinished,
  }) => {
    const { start, site, files } = project(way, onTestFinished)
    const job = start(`${METRICS}
      const calls = [respcast.publish('room:1', 1), respcast.recheck('ann'), respcast.ban('ann')]
      await sleep(200)
      console.log('called')
      print(await Promise.all(calls.map(outcomeOf)))
      await calls[0]`)
    await job.says('called')
    expect(files()).toEqual([])
    const web = await site()
    expect((await web.post('/token', TOKEN_REQUEST)).status).toBe(200)
    const { code, output } = await job.ended
    const error = {
      code: 'ERR_NO_SERVER',
      retry: false,
      message: expect.stringContaining('createBackend'),
    }
    expect([code, JSON.parse(output.split('\n')[1])]).toEqual([1, [error, error, error]])
    expect([await web.call('revocations'), web.log()]).toEqual([{ revocations: [] }, ''])
  })

  test('a job that closes without awaiting its publish is told of the loss', async ({
    expect,
    onTestFinished,
  }) => {
    const { job } = project(way, onTestFinished)
    const { errors } = await job("void respcast.publish('room:1', 1); await respcast.close()")
    expect(errors).toMatch(/not published[^]*no listening HTTP server/)
  })

  test("a build's snapshot has its rows, and writes nothing", async ({
    expect,
    onTestFinished,
  }) => {
    const { job, files } = project(way, onTestFinished)
    const result = await job("print(await respcast.snapshot('room:1', () => 'rows'))")
    const printed = [{ from: expect.stringMatching(/^1-/), initial: 'rows' }]
    expect([result, files()]).toEqual([{ code: 0, errors: '', printed }, []])
  })

  test('a script mints a token with a configured secret', async ({ expect, onTestFinished }) => {
    const { job, files } = project(way, onTestFinished)
    const secret = { RESPCAST_JWT_SECRET: 'the-secret-of-all-processes-0123456789' }
    const result = await job("print(await respcast.token('ann', {}))", {}, secret)
    expect([result.code, result.printed, files()]).toEqual([0, [expect.stringMatching(/^ey/)], []])
  })

  test('calls and loops wait for the server, and keep their order', async ({
    expect,
    onTestFinished,
  }) => {
    const { job } = project(way, onTestFinished)
    const result = await job(`
      const first = respcast.consume('room:1').next()
      await sleep(50)
      const value = { n: 1 }
      for (; value.n < 3; value.n++) void respcast.publish('room:1', value)
      await sleep(200)
      await listen()
      await respcast.publish('room:1', value)
      print((await first).value.payload)
      print((await respcast.history('room:1', { order: 'asc' })).messages.map(({ payload }) => payload).join())
      print((await respcast.snapshot('room:1', () => {})).from.split('-')[1])
      close()`)
    const printed = ['{"n":1}', '{"n":1},{"n":2},{"n":3}', '3']
    expect(result).toEqual({ code: 0, errors: '', printed })
  })

  test('a second web process fails its calls as temporary, and takes over when the first stops', async ({
    expect,
    onTestFinished,
  }) => {
    const { site } = project(way, onTestFinished)
    const first = await site()
    await first.call('ban', 'mallory')
    const second = await site()
    expect(await second.call('recheck', 'ann')).toMatchObject({
      code: 'ERR_DIR_IN_USE',
      retry: true,
    })
    expect((await second.post('/token', TOKEN_REQUEST)).status).toBe(503)
    expect((await fetch(`${second.origin}/respcast/events`)).status).toBe(503)
    expect(second.log()).toMatch(/cannot start[^]*same upstream/)
    await first.stop()
    await second.page()
    expect((await second.call('revocations')).revocations).toMatchObject([{ subject: 'mallory' }])
  })

  test(
    'in an overlapping restart, requests that publish succeed, and the page returns',
    { tags: 'linux' },
    async ({ expect, onTestFinished }) => {
      const { site } = project(way, onTestFinished)
      const variables = { PORT: `${await freePort()}` }
      const program = `${GRACEFUL}
        server.on('request', ({ url }) => url === '/publish' && console.log('arrived'))`
      const old = await site(program, {}, variables)
      const page = await old.page()
      const next = await site(program, {}, variables)
      // Both processes accept connections on the port.
      const answers = Array.from({ length: 20 }, (_, at) => next.call('publish', 'room:1', at))
      // The kernel resets connections that a closing listener has not accepted.
      await expect.poll(() => (old.output() + next.output()).match(/arrived/g)).toHaveLength(20)
      expect((await old.stop()).code).toBe(0)
      expect(await Promise.all(answers)).toEqual(answers.map(() => expect.any(Number)))
      await expect.poll(() => page.seen.length, { timeout: 30_000 }).toBe(20)
      await expect.poll(() => page.room.status, { timeout: 30_000 }).toBe('live')
      expect(next.log()).toBe('')
    },
  )
})

test.concurrent('calls that wait for the folder fail when the process closes', async ({
  expect,
  onTestFinished,
}) => {
  const { site, job } = project('attach', onTestFinished)
  await (await site()).page()
  const { printed } = await job(`await listen()
    const calls = [respcast.publish('room:1', 1), respcast.token('ann', {})].map(outcomeOf)
    await sleep(200)
    close()
    print((await Promise.all(calls)).map(({ code }) => code))`)
  expect(printed).toEqual([['STOPPED', 'STOPPED']])
})

test.concurrent('only a Redis port that is set stands for a server', async ({
  expect,
  onTestFinished,
}) => {
  const program = (directives) => `
    const other = await attach(createServer(), { directives: ${JSON.stringify(directives)} })
    const call = outcomeOf(other.publish('a', 'b'))
    await sleep(200)
    await other.close()
    print(await call)`
  const { job } = project('attach', onTestFinished)
  expect((await job(program({}))).printed).toMatchObject([{ code: 'ERR_NO_SERVER' }])
  expect((await job(program({ port: await freePort() }))).printed).toEqual([0])
})

describe.concurrent('the plugin starts', () => {
  const PUBLISH = "print(await app.respcast.publish('room:1', 1))"
  test.for([
    ['for a call in onReady', `app.addHook('onReady', async () => ${PUBLISH}); await listen()`],
    ['with app.server.listen()', `await app.ready(); server.listen(address); ${PUBLISH}`],
    [
      'with app.inject(), for a hook',
      `app.get('/a', { preHandler: async () => ${PUBLISH} }, () => 'ok'); await app.inject('/a')`,
    ],
    ['with app.inject()', `app.get('/a', async () => (${PUBLISH}, 'ok')); await app.inject('/a')`],
  ])('%s', async ([, program], { expect, onTestFinished }) => {
    const result = await project('plugin', onTestFinished).job(
      `${program}; server.close(); await close()`,
    )
    expect(result).toEqual({ code: 0, errors: '', printed: [0] })
  })
})

test.concurrent.for(['attach', 'plugin'])(
  'with %s, a folder that cannot be used ends the process when it listens',
  async (way, { expect, onTestFinished }) => {
    const { code, errors } = await project(way, onTestFinished).job('await listen()', {
      dir: '1.mjs/state',
    })
    expect([code, errors]).toEqual([1, expect.stringContaining('ERR_DATA_DIR')])
  },
)

test.concurrent('a request that loads the module of embed can publish', async ({
  expect,
  onTestFinished,
}) => {
  const { job } = project('attach', onTestFinished)
  const result = await job(`
    const own = createServer(async (_request, response) => response.end(String(await embed(options).publish('room:1', 1))))
    await once(own.listen(address), 'listening')
    print(await (await fetch('http://127.0.0.1:' + own.address().port)).text())
    own.close()`)
  expect(result).toEqual({ code: 0, errors: '', printed: ['0'] })
})

test.concurrent("the server of React Router's build starts nothing", async ({
  expect,
  onTestFinished,
}) => {
  const { job, files } = project('embed', onTestFinished)
  const program =
    "await listen(); await sleep(500); await respcast.snapshot('room:1', () => {}); close()"
  const result = await job(
    program,
    { 'admin-port': await freePort() },
    { IS_RR_BUILD_REQUEST: 'yes' },
  )
  expect([result.code, files()]).toEqual([0, []])
})

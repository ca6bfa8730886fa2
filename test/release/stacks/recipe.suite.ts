import { expect, test } from 'vitest'
import { claimsOf } from '../../../shared/token/decode.ts'
import { screenshot } from '../../browser/example.ts'
import { PATIENCE } from './application.ts'
import { databaseIn } from './database.ts'
import { describeFaults } from './faults.suite.ts'
import { describeJobs } from './jobs.suite.ts'
import type { Stack } from './stacks.ts'
import { useApplication } from './tabs.ts'

const CHANNEL = 'org:acme:orders'

/** Registers the tests that every recipe must pass. @returns What further tests of the same application need. */
export function describeRecipe(stack: Stack) {
  const context = Object.assign(useApplication(stack), { expectFeature })
  const { open } = context

  /** Stores one row during the query of the render, and one between the render and the subscription. */
  async function openDuringOrders(server, folder) {
    const database = databaseIn(folder)
    const before = database.queries().length
    const release = database.hold('all-1')
    const [asked, stored] = [Promise.withResolvers(), Promise.withResolvers()]
    const opening = open(server, 'ann', (page) =>
      page.route('**/api/token', async (route) => {
        asked.resolve()
        await stored.promise
        await route.continue()
      }),
    )
    // A single page makes no query before it has subscribed.
    if (!stack.isSinglePage)
      await expect.poll(() => database.queries().length, PATIENCE).toBeGreaterThan(before)
    await server.control('add=both')
    release()
    await asked.promise
    await server.control('add=late')
    stored.resolve()
    return opening
  }

  /** @returns Ann's tab. */
  async function expectFeature(server, database) {
    const html = await fetch(`${server.origin}/orders/acme`, { headers: { cookie: 'user=ann' } })
    if (!stack.isSinglePage) expect(await html.text()).toMatch(/first(<!--.*?-->)?<\/li>/)
    const bob = await open(server, 'bob')
    await bob.expectViewers('bob')
    await bob.expectRows('first')
    const ann = await openDuringOrders(server, database)
    for (const tab of [ann, bob]) {
      await tab.expectViewers('ann', 'bob')
      await tab.expectRows('first', 'both', 'late')
    }
    await screenshot(ann.page, `stack-${stack.name.replace(' ', '-')}`)
    expect(ann.complaints).toEqual([])

    await server.control('remove=bob')
    await server.control('add=private')
    await ann.expectRows('first', 'both', 'late', 'private')
    await bob.expectRows()
    await bob.page
      .getByText(/denied|access/i)
      .first()
      .waitFor()
    await ann.expectViewers('ann')
    await bob.page.close()
    return ann
  }

  const ROWS = ['first', 'both', 'late', 'private']

  test.each(stack.name === 'Nuxt' ? [{}, { CI: 'true' }] : [{}])(
    'in development, pages continue after edits and a restart, with %j',
    async (variables) => {
      const { app } = context
      const DATABASE = app.reset()
      const server = await app.start(stack.dev, { DATABASE, ...variables })
      const ann = await expectFeature(server, DATABASE)

      const rows = [...ROWS]
      for (const user of ['carl', 'dana']) {
        const grants = async () => {
          const headers = { cookie: `user=${user}`, 'content-type': 'application/json' }
          const body = JSON.stringify({ channels: [CHANNEL] })
          const { respcast } = claimsOf(await server.post('/api/token', { headers, body }))
          return respcast.subscribe ?? []
        }
        expect(await grants()).toEqual([CHANNEL])
        app.edit(app.module, '{ org }) =>', `{ org }) => user !== '${user}' &&`)
        await expect.poll(grants, PATIENCE).toEqual([])
        await server.control(`add=${user}`)
        await ann.expectRows(...(rows.push(user), rows))
      }

      await server.stop('SIGINT')
      server.launch()
      await server.ready()
      await server.control('add=restarted')
      await ann.expectRows(...rows, 'restarted')
      await ann.expectViewers('ann')
      // With CI, Nitro terminates the old thread at once.
      const log = variables.CI
        ? server.log().replaceAll(/.*nothing was saved.*/g, '')
        : server.log()
      expect(log).not.toMatch(/Respcast(Warning|Error)|ERR_DIR|X-Forwarded/)
    },
  )

  test("passes the framework's type check, which rejects a wrong name", async () => {
    const { app } = context
    // A page must tell the channels apart.
    app.edit(app.module, 'defineChannels({', "$& 'org:{org}:chat': { schema: payload<string>() },")
    for (const command of stack.check) await app.run(command)
    app.edit(app.module, "'org:{org}:orders'", "'org:{org}:order'")
    await expect(app.run(stack.check.at(-1))).rejects.toThrow(/declared name/)
  })

  test('a build starts nothing and needs no secret, and its pages continue after a stop or a crash', async ({
    annotate,
  }) => {
    const { app } = context
    const DATABASE = app.reset()
    const { stdout, stderr } = await app.run(stack.build)
    expect([app.hasState(), /RespcastWarning/.test(stdout + stderr)]).toEqual([false, false])

    const server = await app.start(stack.start, { DATABASE, NODE_ENV: 'production' })
    const ann = await expectFeature(server, DATABASE)

    // A crash can come between a commit and its publish.
    await server.stop('SIGKILL')
    databaseIn(DATABASE).add('lost')
    const titles = [...ROWS, 'lost']
    server.launch()
    await ann.expectRows(...titles)
    await ann.expectViewers('ann')
    await server.control('add=next')
    await ann.expectRows(...titles, 'next')

    await ann.page.evaluate('window.isSamePage = true')
    await annotate(`SIGTERM ended ${stack.name} in ${Math.round(await server.stop('SIGTERM'))} ms`)
    // The page's token is valid, so the WebSocket is its first request.
    const answered = new Promise((resolve) =>
      ann.page.on('websocket', (socket) => socket.on('framereceived', resolve)),
    )
    await ann.page.route('**/api/token', (route) => answered.then(() => route.continue()))
    server.launch()
    await answered
    await server.control('add=last')
    await ann.expectRows(...titles, 'next', 'last')
    expect(await ann.page.evaluate('window.isSamePage')).toBe(true)
  })

  describeFaults(context)
  describeJobs(context)

  return context
}

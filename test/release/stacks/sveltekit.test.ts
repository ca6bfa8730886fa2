import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { screenshot } from '../../browser/example.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { freePort } from '../../support/network/free-port.ts'
import { startPlatform } from '../../support/platform/platform.ts'
import { VARIABLES } from '../../support/platform/variables.ts'
import { Prometheus } from '../../support/programs/prometheus.ts'
import { Node } from '../../support/topologies/node.ts'
import { GUIDE, PATIENCE } from './application.ts'
import { operatedCallOf } from './jobs.suite.ts'
import { describePaging } from './paging.suite.ts'
import { describeRecipe } from './recipe.suite.ts'
import { SVELTEKIT } from './stacks.ts'

const recipe = describeRecipe(SVELTEKIT)
const openList = describePaging(recipe)

test('a change after a link was preloaded appears on its page', async () => {
  const { server, tab, expectPage, rename, holdQuery } = await openList()
  const hover = () => tab.page.getByRole('link', { name: 'Next' }).hover()
  const release = await holdQuery('all-2', hover)
  release()
  await server.control('update=12&title=changed')
  // The page has taken that message when it shows the next change.
  await rename(1, 'shown')
  await tab.click('Next')
  await expectPage('all', 2)
  expect(await tab.rows()).toContain('changed')
})

test('two instances share an upstream, which the build does not need', async () => {
  const { app, open } = recipe
  const call = 'embed({ channels, directives: { upstream: process.env.REDIS_URL } })'
  app.edit(app.module, 'embed({ channels })', call)
  const DATABASE = app.reset()
  await app.run(SVELTEKIT.build)
  expect(app.hasState()).toBe(false)

  const valkey = await Node.start()
  onTestFinished(() => valkey.stop())
  const { RESPCAST_JWT_SECRET } = VARIABLES
  const env = { DATABASE, RESPCAST_JWT_SECRET, REDIS_URL: `redis://127.0.0.1:${valkey.port}` }
  const [first, second] = [await app.start('node build', env), await app.start('node build', env)]
  const [ann, bob] = [await open(first, 'ann'), await open(second, 'bob')]
  for (const tab of [ann, bob]) await tab.expectViewers('ann', 'bob')
  await second.control('add=across')
  for (const tab of [ann, bob]) await tab.expectRows('first', 'across')

  await first.control('remove=bob')
  await bob.page.getByRole('alert').waitFor()
  await ann.expectViewers('ann')

  await first.stop('SIGTERM')
  await second.control('add=meanwhile')
  first.launch()
  await ann.expectRows('first', 'across', 'meanwhile')
  expect(first.log() + second.log()).not.toMatch(/cannot start|Error/)
})

test('vite dev takes the upstream and the secret from .env', async () => {
  const { app, open } = recipe
  app.edit(
    app.module,
    'embed({ channels })',
    'embed({ channels, directives: { upstream: process.env.REDIS_URL } })',
  )
  const valkey = await Node.start()
  onTestFinished(() => valkey.stop())
  app.write(
    '.env',
    `REDIS_URL=redis://127.0.0.1:${valkey.port}\nRESPCAST_JWT_SECRET=${VARIABLES.RESPCAST_JWT_SECRET}\n`,
  )
  onTestFinished(() => rmSync(join(app.folder, '.env')))
  const server = await app.start(SVELTEKIT.dev, { DATABASE: app.reset() })
  await (await open(server, 'ann')).expectViewers('ann')
  expect(server.log()).not.toMatch(/cannot start/)
})

test('an operator finds a user in the console, bans them from a shell, and loads the alert rules', async () => {
  const { app, open, deploy } = recipe
  const port = await freePort()
  const password = { RESPCAST_ADMIN_PASSWORD: 'the-password-of-the-operator' }
  app.edit(app.module, 'embed({ channels })', operatedCallOf(port))
  const { server } = await deploy({ ...password })
  const [ann, bob] = [await open(server, 'ann'), await open(server, 'bob')]
  await ann.expectViewers('ann', 'bob')

  const { page } = await open(server, 'operator', (each) =>
    each.route('**/orders/acme', (route) => route.fulfill()),
  )
  await page.goto(`http://127.0.0.1:${port}/`)
  await page.getByLabel('User').fill('admin')
  await page.getByLabel('Password').fill(password.RESPCAST_ADMIN_PASSWORD)
  await page.getByRole('button', { name: 'Log in' }).click()
  await page.getByRole('link', { name: 'Connections' }).first().click()
  await page.getByRole('searchbox').last().fill('bob')
  await page.getByText('jwt:bob').first().waitFor()
  await page.getByText('jwt:ann').waitFor({ state: 'hidden' })
  await screenshot(page, 'embedded-console')

  await app.run(
    namedBlock(GUIDE, 'ban').trim().replace('42', 'bob').replace('8081', port),
    password,
  )
  await bob.page.getByRole('alert').waitFor()
  await ann.expectViewers('ann')

  const rules = join(app.folder, 'node_modules/respcast/deploy/prometheus/rules.yml')
  const prometheus = await Prometheus.start([`127.0.0.1:${port}`], rules)
  onTestFinished(() => prometheus.stop())
  await expect
    .poll(async () => (await prometheus.query('respcast_build_info')).length, PATIENCE)
    .toBe(1)
  const states = async () =>
    new Set((await prometheus.rules()).map(({ health, state }) => `${health} ${state}`))
  await expect.poll(states, PATIENCE).toEqual(new Set(['ok inactive']))
})

test("the application moves to a separate server with createBackend and the page's URL", async () => {
  const { app } = recipe
  const [platform, port] = [await startPlatform(), await freePort()]
  await platform.deploy({
    ...VARIABLES,
    RESPCAST_ORIGINS: `http://127.0.0.1:${port}`,
    RESPCAST_CHANNELS: 'org:*:orders',
    RESPCAST_CONF_HISTORY: 'org:*:orders',
    RESPCAST_CONF_PRESENCE: 'org:*:orders',
  })
  app.edit(app.module, "{ embed } from 'respcast'", "{ createBackend } from 'respcast/backend'")
  app.edit(app.module, 'embed(', 'createBackend(')
  app.edit('src/routes/orders/[org]/+page.svelte', "'/respcast'", `'${platform.url}'`)
  const DATABASE = app.reset()
  const env = { ...VARIABLES, DATABASE, RESPCAST_URL: platform.url, PORT: port }
  // The prerendered page asks the server for its position.
  for (const command of [...SVELTEKIT.check, SVELTEKIT.build]) await app.run(command, env)
  const server = await app.start('node build', env)
  await recipe.expectFeature(server, DATABASE)
  expect([app.hasState(), /respcast/i.test(server.log())]).toEqual([false, false])
})

test('vite preview serves the feature too', async () => {
  const { app } = recipe
  const DATABASE = app.reset()
  await app.run(SVELTEKIT.build)
  const server = await app.start('vite preview --host 127.0.0.1 --port $PORT', { DATABASE })
  expect(await recipe.expectFeature(server, DATABASE)).toBeDefined()
})

/** The start of a declaration, which the guide's channels continue. */
const CHAT_DECLARATION = `
  export const channels = defineChannels({
    'org:{org}:chat': {
      schema: z.object({ text: z.string().min(1, 'Write something first').max(500) }),
      history: true,
      presence: true,
      subscribe: (user, { org }) => db.isMember(user, org),
      publish: (user, { org }) => db.isMember(user, org),
    },`

const CHAT_SCRIPT = `
  const chat = channel(client, name, {
    from: { last: 50 },
    reloadOnGap: true,
    initial: [] as string[],
    reduce: (lines, { subject, data }) => [...lines, \`\${subject}: \${data.text}\`],
  })

  // $sender.publish({ text }) sends, and $sender.error says why that failed.
  const sender = publisher(client, name)`

test('a chat names its senders, checks messages, and survives a reload', async () => {
  const { app, open } = recipe
  await app.run('npm install --no-audit --no-fund --ignore-scripts zod')
  app.edit(
    app.module,
    'export const channels = defineChannels({',
    `import { z } from 'zod'\n${CHAT_DECLARATION}`,
  )
  app.write(
    'src/routes/chat/+page.svelte',
    `<script lang="ts">
      import { channel, publisher, respcast } from 'respcast/svelte'
      import { toStore } from 'svelte/store'
      const client = respcast({ url: '/respcast', authorize: '/api/token', user: toStore(() => 'ann') })
      const name = toStore(() => 'org:acme:chat' as const)
      ${CHAT_SCRIPT}
    </script>
    {#each ['', 'hello'] as text}
      <button disabled={$chat.loading} onclick={() => $sender.publish({ text })}>Send {text.length}</button>
    {/each}
    <p>{$sender.error}</p>
    <ul>{#each $chat.value as line}<li>{line}</li>{/each}</ul>`,
  )
  for (const command of [...SVELTEKIT.check, SVELTEKIT.build]) await app.run(command)
  const server = await app.start(SVELTEKIT.start, { DATABASE: app.reset() })
  const { page, expectRows } = await open(server, 'ann')
  await page.goto(`${server.origin}/chat`)
  await page.getByText('Send 0').click()
  await expect.poll(() => page.locator('p').textContent(), PATIENCE).toContain('Write something')
  await page.getByText('Send 5').click()
  await expectRows('ann: hello')
  await page.reload()
  await expectRows('ann: hello')
})

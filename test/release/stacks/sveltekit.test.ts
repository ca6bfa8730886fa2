import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../support/network/free-port.ts'
import { startPlatform } from '../../support/platform/platform.ts'
import { VARIABLES } from '../../support/platform/variables.ts'
import { Node } from '../../support/topologies/node.ts'
import { describeRecipe } from './recipe.suite.ts'
import { SVELTEKIT } from './stacks.ts'

const recipe = describeRecipe(SVELTEKIT)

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
  expect(first.log() + second.log()).not.toMatch(/cannot start|never listened|Error/)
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
  for (const command of [...SVELTEKIT.check, SVELTEKIT.build]) await app.run(command)
  const env = { ...VARIABLES, DATABASE, RESPCAST_URL: platform.url, PORT: port }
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

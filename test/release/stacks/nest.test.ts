import { expect, test } from 'vitest'
import { describeRecipe } from './recipe.suite.ts'
import { NEST } from './stacks.ts'

const recipe = describeRecipe(NEST)

test.each([
  ['as it is', 'embed({ channels })'],
  ['with testing', "embed({ channels, testing: process.env.NODE_ENV === 'test' })"],
])('the usual end-to-end test passes with several requests, %s', async (_, call) => {
  const { app } = recipe
  app.edit(app.module, 'embed({ channels })', call)
  app.edit(
    'test/app.e2e-spec.ts',
    'afterEach(',
    `it.each([1, 2])('orders %i', async () => {
      const server = app.getHttpServer()
      for (const title of ['a', 'b']) await request(server).post('/api/control?add=' + title).expect(201)
      await request(server).post('/api/token').set('cookie', 'user=ann').expect(200)
      await request(server).get('/api/orders/acme').set('cookie', 'user=ann').expect(200)
    })
    $&`,
  )
  const { stdout } = await app.run('npm run test:e2e', { DATABASE: app.reset() })
  expect(stdout).toContain('3 passed')
  expect(app.hasState()).toBe(!call.includes('testing'))
})

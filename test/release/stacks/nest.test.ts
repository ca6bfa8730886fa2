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

test('the recipe works with the Fastify adapter', async () => {
  const { app } = recipe
  await app.run('npm install --no-audit --no-fund --ignore-scripts @nestjs/platform-fastify')
  app.edit('src/main.ts', 'create(AppModule', '$&, new FastifyAdapter()')
  app.edit(
    'src/main.ts',
    'import ',
    "import { FastifyAdapter } from '@nestjs/platform-fastify'\n$&",
  )
  app.edit(
    'src/orders.controller.ts',
    "Request, Response } from 'express'",
    "FastifyRequest as Request, FastifyReply as Response } from 'fastify'",
  )
  app.edit('src/session.ts', "import('express').Request", "import('fastify').FastifyRequest")
  app.edit(
    'src/page.controller.ts',
    "@Get('orders/:org')",
    "$& @Header('content-type', 'text/html')",
  )
  const { server, DATABASE } = await recipe.deploy()
  expect(await recipe.expectFeature(server, DATABASE)).toBeDefined()
})

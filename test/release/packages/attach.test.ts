import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import {
  expectGuideWorks,
  GUIDE_CHANNELS,
  GUIDE_SERVER,
  replaced,
  withOptions,
} from '../../integration/express-guide.suite.ts'
import { folderWith } from '../../support/folder.ts'
import { pinned, run } from '../../support/programs/packaged.ts'
import { TSC } from '../../support/programs/tsc.ts'
import { installPacked } from './install-packed.ts'

const folder = folderWith({}, afterAll)

beforeAll(
  () =>
    installPacked(folder, [
      'express4@npm:express@4.22.3',
      'koa@3.3.1',
      ...pinned('express', '@types/node'),
    ]),
  300_000,
)

/** The server and its channels as one CommonJS program. */
const REQUIRING = (
  replaced(GUIDE_CHANNELS, 'export ', '') + replaced(GUIDE_SERVER, /^import { channels }.*/m, '')
).replaceAll(/^import (.*) from (.*)/gm, 'const $1 = require($2)')

const KOA_APP = `import Koa from 'koa'
  import { json } from 'node:stream/consumers'
  const app = new Koa()
  const server = createServer((...args) => app.callback()(...args))`
const KOA_ROUTES = `const tokenRoute = respcast.tokenRoute({ user: userIdOf })
  app.use(async (context) => {
    if (context.path === '/api/token') {
      context.respond = false
      return tokenRoute(context.req, context.res)
    }
    context.body = { receivers: await respcast.publish('news', await json(context.req)) }
  })`
const KOA_SERVER = replaced(
  replaced(replaced(GUIDE_SERVER, /^import express .*/m, ''), /^const app .*\n.*/m, KOA_APP),
  /^app\.use.*?^}\)/ms,
  KOA_ROUTES,
)

test.each([
  ['express5.mjs', GUIDE_SERVER],
  ['express4.cjs', `(async () => {${replaced(REQUIRING, "'express'", "'express4'")}})()`],
  ['koa.mjs', KOA_SERVER],
  [
    'saving.mjs',
    withOptions(GUIDE_SERVER, {
      anyPort: true,
      directives: { history: 'news', 'history-save': true },
    }),
  ],
])('%s serves pages, and ends at a signal', (name, program) =>
  expectGuideWorks(folder, name, program),
)

test('the types accept an HTTPS server, and reject an application', async () => {
  writeFileSync(
    join(folder, 'usage.ts'),
    `import { createServer } from 'node:https'
    import { attach, type AttachedRespcast } from 'respcast'
    import { publishStream } from 'respcast/stream'
    const respcast: AttachedRespcast = await attach(createServer(), { prefix: '/rt' })
    await publishStream(respcast, 'answer:1', [await respcast.history('a')])
    await respcast.close()
    // @ts-expect-error
    await attach(() => {})`,
  )
  const { stdout } = await run(folder, process.execPath, [
    TSC,
    '--noEmit',
    '--strict',
    '--skipLibCheck',
    '--module',
    'nodenext',
    '--types',
    'node',
    'usage.ts',
  ])
  expect(stdout).toBe('')
})

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { expectGuideWorks, GUIDE_SERVER } from '../../integration/express-guide.suite.ts'
import { folderWith } from '../../support/folder.ts'
import { pinned, run } from '../../support/programs/packaged.ts'
import { TSC } from '../../support/programs/tsc.ts'
import { installPacked } from './install-packed.ts'

const folder = folderWith({}, afterAll)

beforeAll(
  () =>
    installPacked(folder, [
      'express4@npm:express@4.22.3',
      'koa@3.3.0',
      ...pinned('express', '@types/node'),
    ]),
  300_000,
)

const REQUIRING = GUIDE_SERVER.replaceAll(/^import (.*) from (.*)/gm, 'const $1 = require($2)')
const KOA_ROUTES = `import { json } from 'node:stream/consumers'
  app.use(async (context) => {
    context.body = context.path === '/token'
      ? await respcast.token('42', { subscribe: ['news'] })
      : { receivers: await respcast.publish('news', (await json(context.req)).text) }
  })`

test.each([
  ['express5.mjs', GUIDE_SERVER],
  ['express4.cjs', `(async () => {${REQUIRING.replace("'express'", "'express4'")}})()`],
  [
    'koa.mjs',
    GUIDE_SERVER.replace("express from 'express'", "Koa from 'koa'")
      .replace('express()', 'new Koa()')
      .replace('createServer(app)', 'createServer((...args) => app.callback()(...args))')
      .replace(/^app\.use.*^}\)/ms, KOA_ROUTES),
  ],
  [
    'saving.mjs',
    GUIDE_SERVER.replace(
      'directives: {',
      "anyPort: true, directives: { history: 'news', 'history-save': true,",
    ),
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

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { ROOT } from '../../support/process.ts'
import { run } from '../../support/programs/packaged.ts'

const IMPORT = `import { sharedLoad } from '${pathToFileURL(join(ROOT, 'dist/server/backend.js')).href}'`

const SERVER = `${IMPORT}
  import { AsyncLocalStorage } from 'node:async_hooks'
  import { once } from 'node:events'
  import { createServer, get } from 'node:http'
  import { text } from 'node:stream/consumers'

  globalThis.user = new AsyncLocalStorage()
  const server = createServer(({ url }, response) =>
    user.run(url, async () => {
      const { lazy } = await import('./route.mjs')
      response.end([await lazy(), user.getStore()].join(' '))
    }),
  ).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const to = { host: '127.0.0.1', port: server.address().port, agent: false }
  for (const path of ['/admin', '/guest']) console.log(await text((await once(get({ ...to, path }), 'response'))[0]))
  server.close()`

test("a route that the first request imports does not keep that request's context", async () => {
  const folder = folderWith({
    'server.mjs': SERVER,
    'route.mjs': `${IMPORT}; export const lazy = sharedLoad(() => user.getStore() ?? 'none')`,
  })
  const { stdout } = await run(folder, process.execPath, ['server.mjs'])
  expect(stdout).toBe('none /admin\nnone /guest\n')
})

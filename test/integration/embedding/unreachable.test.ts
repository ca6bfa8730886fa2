import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { expect, onTestFinished, test, vi } from 'vitest'
import { workingFolder } from '../../support/application/attached.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { callerAt } from '../../support/upstream/gateway-on.ts'
import { ROOT } from '../../support/process.ts'

const HOSTS = {
  attach: 'const app = createServer(), live = await attach(app, { directives })',
  plugin: `const app = fastify().get('/', () => 'ok')
    await app.register(respcast, { directives })
    const live = app.respcast`,
}
const PUBLISH = "await live.publish('a', 'x')"

test.each([
  ['attach', PUBLISH, ['publish']],
  ['attach', `${PUBLISH}; app.listen(0, '127.0.0.1', () => app.close())`, undefined],
  ['attach', `${PUBLISH}; await live.ban('7'); process.exit()`, ['publish', 'ban']],
  ['plugin', "await live.signOut('7'); await app.close()", ['signOut']],
  ['plugin', `${PUBLISH}; await app.inject('/'); ${PUBLISH}; await app.close()`, undefined],
  [
    'plugin',
    `${PUBLISH}; await app.listen({ port: 0, host: '127.0.0.1' }); await app.close()`,
    undefined,
  ],
])('with %s, the program "%s" is warned of %j', async (host, program, calls) => {
  const cwd = folderWith({
    'job.mjs': `import { createServer } from 'node:http'
      import fastify from 'fastify'
      import respcast, { attach } from '${pathToFileURL(join(ROOT, 'dist/server/embed.js')).href}'
      const secret = crypto.randomUUID()
      const directives = { port: 0, 'jwt-issuer': 'a', 'jwt-audience': 'a', 'jwt-secret': secret }
      ${HOSTS[host]}
      ${program}`,
  })
  symlinkSync(join(ROOT, 'node_modules'), join(cwd, 'node_modules'), 'junction')
  const { stderr } = await promisify(execFile)(process.execPath, ['job.mjs'], { cwd })
  const warned = stderr.match(/(?<=never listened.*createBackend.*\n).*/g)
  expect(warned ?? stderr).toEqual(calls ? [JSON.stringify({ calls })] : '')
})

test.each([
  ['stays unreachable', 1, () => {}],
  ['listens late', 0, ({ server }) => once(server.listen(0, '127.0.0.1'), 'listening')],
  ['has a Redis client', 0, async ({ port }) => (await callerAt({ port }))('PING')],
  ['is a test', 0, () => {}, { testing: true }],
])('a running process that %s gets %i warnings', async (_, count, step, options = {}) => {
  const port = await freePort()
  const { publish, server } = await workingFolder().start({ port }, options)
  const warned = vi.fn<() => void>()
  process.on('warning', warned)
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'hrtime'] })
  onTestFinished(() => {
    vi.useRealTimers()
    process.off('warning', warned)
  })
  await publish('a', 'x')
  vi.advanceTimersByTime(9_000)
  await step({ server, port })
  for (let round = 0; round < 2; round++) {
    await publish('a', 'x')
    vi.advanceTimersByTime(20_000)
  }
  expect(warned).toHaveBeenCalledTimes(count)
})

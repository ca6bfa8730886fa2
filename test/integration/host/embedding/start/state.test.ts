import { once } from 'node:events'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createServer as createVite } from 'vite'
import { describe, expect, onTestFinished, test } from 'vitest'
import { attach } from '../../../../../server/index.ts'
import { listeningServer, workingFolder } from '../../../../support/application/attached.ts'
import { folderWith } from '../../../../support/folder.ts'
import { freePort } from '../../../../support/network/free-port.ts'
import { TOKEN } from '../../../../support/application/host-application.ts'
import { connectWebSocket } from '../../../../support/wire/resp-client.ts'

const SAVING = { history: 'news', 'history-save': true }
/** Where releases up to 0.3.0 keep their state. */
const IN_PLACE = { dir: '.' }

async function use(app, user = 'ann') {
  if (user) await app.ban(user)
  await app.publish('news', 'kept')
  await app.close()
}

async function expectKept(app) {
  expect(await app.banned()).toEqual(['jwt:ann'])
  expect((await app.history('news')).messages).toMatchObject([{ payload: 'kept' }])
}

test('new state is in a folder that git ignores, and survives a restart', async () => {
  const { folder, start, warnings } = workingFolder()
  await use(await start(SAVING))
  await expectKept(await start(SAVING))
  expect([readdirSync(folder), warnings()]).toEqual([['.respcast', 'secret'], []])
  expect(readFileSync(join(folder, '.respcast/embedded/.gitignore'), 'utf8')).toBe('*\n')
})

test.each([
  ['the hidden folder', {}],
  ['the working folder', IN_PLACE],
])('a new dir takes over the state of %s, once', async (_, before) => {
  const { folder, start } = workingFolder()
  await use(await start({ ...SAVING, ...before }))
  const moved = { ...SAVING, dir: folderWith(), 'jwt-secret-file': join(folder, 'secret') }
  const app = await start(moved)
  await expectKept(app)
  expect((await app.audit()).entries).toMatchObject([{ action: 'revoke', target: 'ann' }])
  await app.unban('ann')
  await app.close()
  expect(await (await start(moved)).banned()).toEqual([])
  expect(await (await start(before)).banned()).toEqual(['jwt:ann'])
})

test('a new token-log-file takes over the bans of a server that still runs', async () => {
  const { start } = workingFolder()
  await (await start()).ban('ann')
  const app = await start({ 'token-log-file': join(folderWith(), 'bans') })
  expect(await app.banned()).toEqual(['jwt:ann'])
})

test('naming the audit log moves no other state', async () => {
  const { folder, start } = workingFolder()
  await use(await start(SAVING))
  for (let round = 0; round < 2; round++) {
    const app = await start({ ...SAVING, 'token-audit-file': 'audit' })
    await expectKept(app)
    await app.close()
  }
  expect(readdirSync(folder)).toEqual(['.respcast', 'audit', 'respcast.lock.2', 'secret'])
})

test('a server without state creates nothing', async () => {
  const { folder } = workingFolder()
  await use(await attach(await listeningServer(), { directives: { port: 0 } }), '')
  expect(readdirSync(folder)).toEqual(['secret'])
})

test('the next ban restores a folder that git clean has removed', async () => {
  const { folder, start } = workingFolder()
  const app = await start()
  await app.ban('ann')
  rmSync(join(folder, '.respcast'), { recursive: true })
  await use(app, 'bob')
  expect(await (await start()).banned()).toHaveLength(2)
})

test.each([
  {},
  { 'token-log-file': 'bans' },
  { 'token-audit-file': '' },
  { 'token-audit-file': 'audit' },
])('state in the working folder stays in use, with %j', async (directives) => {
  const { folder, start } = workingFolder()
  await use(await start({ ...SAVING, ...directives, ...IN_PLACE }))
  await expectKept(await start({ ...SAVING, ...directives }))
  expect(readdirSync(folder)).not.toContain('.respcast')
})

test('a second standalone server with only a Redis port names both remedies, and spares the first', async () => {
  const { start } = workingFolder()
  const first = await start()
  await expect(start({}, { anyPort: true }, createServer())).rejects.toMatchObject({
    code: 'ERR_DIR_IN_USE',
    message: expect.stringMatching(/same upstream.*testing: true/),
  })
  expect(await first.ban('ann')).toMatchObject({ sessions: 0 })
})

test.each(['dir', 'token-log-file'])('a missing folder of %s is created', async (name) => {
  const { folder, start } = workingFolder()
  const directives = {
    [name]: join(folder, 'var/lib/app'),
    'jwt-secret-file': join(folder, 'secret'),
  }
  await use(await start({ ...SAVING, ...directives }))
  await expectKept(await start({ ...SAVING, ...directives }))
})

test('a restart of Vite hands over the state and the RESP port', async () => {
  const { folder, start } = workingFolder()
  const [port, vitePort, apps] = [await freePort(), await freePort(), []]
  const configureServer = async ({ httpServer }) =>
    void apps.push(await start({ ...SAVING, port }, {}, httpServer))
  const vite = await createVite({
    root: folder,
    configFile: false,
    logLevel: 'error',
    server: { host: '127.0.0.1', port: vitePort },
    plugins: [{ name: 'respcast', configureServer }],
  })
  onTestFinished(() => vite.close())
  await vite.listen()
  await apps[0].ban('ann')
  await apps[0].publish('news', 'kept')
  await vite.restart()
  await expectKept(apps[1])
})

test('signals: false adds no listener, and still saves', async () => {
  const { start } = workingFolder()
  const before = process.listeners('SIGTERM')
  const app = await start(SAVING, { signals: false })
  expect(process.listeners('SIGTERM')).toEqual(before)
  await use(app)
  await expectKept(await start(SAVING))
})

describe('testing', () => {
  test("uses none of the application's files, ports or upstream", async () => {
    const { folder, start, warnings } = workingFolder()
    const directives = { ...SAVING, ...IN_PLACE, port: await freePort(), unixsocket: 'socket' }
    await use(await start(directives))
    const before = readdirSync(folder)
    const upstream = {
      upstream: `redis://127.0.0.1:${directives.port}`,
      'upstream-password-file': 'none',
    }
    const apps = await Promise.all(
      [{}, upstream].map((more) => start({ ...directives, ...more }, { testing: true })),
    )
    for (const app of apps) {
      expect(await app.banned()).toEqual([])
      await use(app, 'bob')
    }
    expect([readdirSync(folder), warnings()]).toEqual([before, []])
    await expectKept(await start(directives))
  })

  test('outlives a server that listens for each request', async () => {
    const { server, publish } = await workingFolder().start({}, { testing: true }, createServer())
    for (let round = 0; round < 2; round++) {
      await once(server.listen(0), 'listening')
      const page = await connectWebSocket(`ws://127.0.0.1:${server.address().port}/respcast/ws`, {
        token: TOKEN,
      })
      await page.takeAccepted('jwt:42')
      await page.subscribe('news')
      expect(await publish('news', 'a')).toBe(1)
      await promisify(server.close.bind(server))()
    }
  })

  test('rejects the text of an environment variable', async () => {
    await expect(workingFolder().start({}, { testing: 'false' })).rejects.toThrow(
      'testing: expected true or false',
    )
  })
})

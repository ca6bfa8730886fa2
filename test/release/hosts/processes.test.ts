import { randomBytes } from 'node:crypto'
import { appendFileSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { folderWith } from '../../support/folder.ts'
import { pinned, run } from '../../support/programs/packaged.ts'
import { installPacked } from '../packages/install-packed.ts'
import { ENV, guideApplication, PATIENCE, SAVING, startNode } from './guide-application.ts'

const installed = folderWith({}, afterAll)
beforeAll(() => installPacked(installed, ['pm2@7.1.5', ...pinned('express')]))

const SECRET = randomBytes(32).toString('hex')

/** A daemon of the test's own, which contacts no server. */
function pm2In(folder: string, variables = {}) {
  const env = {
    ...ENV,
    ...variables,
    PM2_HOME: folderWith({ touch: '' }),
    PM2_DISCRETE_MODE: 'true',
    PM2_DISABLE_VERSION_CHECK: 'true',
  }
  const pm2 = (line) => run(folder, join(installed, 'node_modules/.bin/pm2'), line.split(' '), env)
  onTestFinished(() => pm2('kill'))
  const list = async () => JSON.parse((await pm2('jlist')).stdout).map(({ pm2_env }) => pm2_env)
  return { pm2, list }
}

test('two pm2 processes with an upstream both serve, also after a reload', async () => {
  const upstream = `redis://127.0.0.1:${(await upstreamForTest()).port}`
  const app = await guideApplication({ upstream, history: 'news' }, installed)
  const { pm2, list } = pm2In(app.folder, { RESPCAST_JWT_SECRET: SECRET })
  const pids = new Set()
  const countPids = async () => pids.add(await app.post('/pid')).size
  await pm2('start server.mjs -i 2 --listen-timeout 30000')
  await expect.poll(countPids, PATIENCE).toBe(2)
  const origin = `http://127.0.0.1:${app.port}`
  const client = connectBrowser(`${origin}/respcast`, { authorize: `${origin}/api/token` })
  onTestFinished(() => client.close())
  const seen = []
  const news = client.subscribe('news', (message) => void seen.push(message.data.text))
  await app.addState()
  await pm2('reload all')
  await expect.poll(countPids, PATIENCE).toBe(4)
  await app.expectState()
  await expect.poll(() => news.status, PATIENCE).toBe('live')
  for (let count = 0; count < 40; count++) await app.post('/news', { text: 'later' })
  await expect.poll(() => seen.filter((text) => text === 'later')).toHaveLength(40)
  expect(await list()).toMatchObject([1, 2].map(() => ({ status: 'online', restart_time: 1 })))
})

test('without an upstream, the second pm2 process says so, and takes over when the first stops', async () => {
  const app = await guideApplication({}, installed)
  const { pm2, list } = pm2In(app.folder)
  await pm2('start server.mjs -i 2 --no-autorestart')
  const isWaiting = ({ pm_err_log_path: path }) =>
    readFileSync(path, 'utf8').includes('the same upstream')
  await expect.poll(async () => (await list()).filter(isWaiting), PATIENCE).toHaveLength(1)
  await pm2(`stop ${(await list()).find((each) => !isWaiting(each)).pm_id}`)
  await expect.poll(() => app.post('/news', { text: 'a' }), PATIENCE).toEqual({ receivers: 0 })
  for (let count = 0; count < 40; count++)
    expect(await app.post('/news', { text: 'a' })).toEqual({ receivers: 0 })
})

test('a reload of a single pm2 process keeps its state', async () => {
  const app = await guideApplication(SAVING, installed)
  const { pm2 } = pm2In(app.folder)
  await pm2('start server.mjs -i 1')
  const pid = await app.started()
  await app.addState()
  await pm2('reload all')
  expect(await app.started(pid)).not.toBe(pid)
  await app.expectState()
})

test.each([
  ['pm2 --watch', (folder) => pm2In(folder).pm2('start server.mjs --watch')],
  ['node --watch', (folder) => startNode(folder, ['--watch', 'server.mjs'])],
])('%s restarts only for an edit, and git sees no state', async (_, watch) => {
  const app = await guideApplication(SAVING, installed)
  await run(app.folder, 'git', ['init', '--quiet'])
  const status = async () => (await run(app.folder, 'git', ['status', '--porcelain'])).stdout
  const before = await status()
  await watch(app.folder)
  const pid = await app.started()
  await app.addState()
  const beats = new Set()
  const lock = join(app.folder, '.respcast/embedded/respcast.lock.1')
  await expect.poll(() => beats.add(statSync(lock).mtimeMs).size).toBe(3)
  expect([await app.post('/pid'), await status()]).toEqual([pid, before])
  appendFileSync(join(app.folder, 'server.mjs'), '\n')
  await app.started(pid)
  await app.expectState()
})

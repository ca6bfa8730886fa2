// What an embedded server keeps when each release has a new working folder.
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { fastify } from 'fastify'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import respcastPlugin, { attach, embed } from '../../../../server/index.ts'
import { defineChannels } from '../../../../server/backend/index.ts'
import { workingFolder } from '../../../support/application/attached.ts'
import { tokenRequest } from '../../../support/application/declared.ts'
import { folderWith } from '../../../support/folder.ts'
import { connectWebSocket } from '../../../support/wire/resp-client.ts'

const channels = defineChannels({ 'room:{id}': { subscribe: () => true } })

beforeEach(() => {
  vi.stubEnv('NODE_ENV', 'production')
  vi.stubEnv('RESPCAST_JWT_SECRET', 'the-secret-of-all-releases-0123456789')
  onTestFinished(() => void vi.unstubAllEnvs())
})

async function release(options = {}, folder?: string) {
  workingFolder(folder)
  const server = createServer()
  const respcast = await attach(server, { channels, ...options })
  onTestFinished(() => respcast.close().then(() => server.close().closeAllConnections()))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const host = `127.0.0.1:${server.address().port}`
  const route = respcast.tokenRoute({ user: () => 'ann' })
  const body = JSON.stringify({ channels: ['room:1'] })
  const init = { method: 'POST', body, headers: { 'content-type': 'application/json' } }
  const token = async () => (await route(new Request(`http://${host}/token`, init))).text()
  async function login(text) {
    const page = await connectWebSocket(`ws://${host}/respcast/ws`)
    onTestFinished(() => page.destroy())
    page.command('AUTH', 'jwt', text)
    return page.takeLine()
  }
  return { respcast, token, login }
}

test('without a place for state, a ban, mute or closure applies and names the remedy', async () => {
  const { respcast, login, token } = await release()
  const error = { code: 'MISCONF', retry: false, message: expect.stringMatching(/dir.*upstream/) }
  await expect(respcast.ban('bob')).rejects.toMatchObject(error)
  await expect(respcast.mute('room:1', 'bob')).rejects.toMatchObject(error)
  await expect(respcast.closeChannel('room:2', { seconds: 60 })).rejects.toMatchObject(error)
  expect((await respcast.revocations()).revocations).toHaveLength(3)

  await respcast.ban('eve', { dryRun: true })
  await respcast.signOut('bob')
  await respcast.recheckChannel('room:1')
  expect(await respcast.unban('bob')).toMatchObject({ lifted: 1 })
  expect(await login(await token())).toBe('+OK')
})

const EMPTY = { channels, directives: { upstream: '' } }
const NO_UPSTREAM = { code: 'ERR_CONFIG', message: expect.stringMatching(/REDIS_URL.* dir /) }

test('an empty upstream fails the start of attach, but not a process without a server', async () => {
  workingFolder()
  const server = createServer()
  const respcast = await attach(server, EMPTY)
  onTestFinished(() => respcast.close().then(() => void server.close()))
  const failed = once(server, 'error')
  await expect(respcast.publish('room:1', 1, { timeoutMs: 1 })).rejects.toMatchObject({
    code: 'ERR_NO_SERVER',
  })
  server.listen(0, '127.0.0.1')
  expect(await failed).toMatchObject([NO_UPSTREAM])
})

test('an empty upstream fails the start of the plugin when it listens', async () => {
  workingFolder()
  const app = fastify()
  onTestFinished(() => app.close())
  await app.register(respcastPlugin, EMPTY)
  await app.ready()
  const failed = once(app.server, 'error')
  app.server.listen(0, '127.0.0.1')
  expect(await failed).toMatchObject([NO_UPSTREAM])
})

test('an empty upstream fails the calls of embed in a process with a server', async () => {
  const { warnings } = workingFolder()
  const respcast = embed(EMPTY)
  onTestFinished(() => respcast.close())
  const response = await respcast.tokenRoute({ user: () => 'ann' })(tokenRequest([]))
  expect(response.status).toBe(503)
  await expect(respcast.recheck('ann')).rejects.toMatchObject(NO_UPSTREAM)
  await expect.poll(warnings).toEqual([expect.stringContaining('REDIS_URL')])
})

test.each([
  ['dir and an empty upstream', () => ({ directives: { dir: folderWith(), upstream: '' } })],
  ['testing and an empty upstream', () => ({ ...EMPTY, testing: true })],
  ['dir', () => ({ directives: { dir: folderWith() } })],
  ['token-log-file', () => ({ directives: { 'token-log-file': join(folderWith(), 'log') } })],
  ['testing', () => ({ testing: true })],
])('with %s, a ban succeeds', async (_, options) => {
  const { respcast } = await release(options())
  expect(await respcast.ban('ann')).toMatchObject({ user: 'jwt:ann' })
})

test('a token that was signed out stays rejected in the next release', async () => {
  const directives = { 'jwt-leeway': 0 }
  const first = await release({ directives })
  const old = await first.token()
  await first.respcast.signOut('ann')
  await first.respcast.close()

  const second = await release({ directives })
  expect(await second.login(old)).toContain('token expired')
  expect(await second.login(await second.token())).toContain('OK')
})

test('an old default folder does not stand in for a lost token log', async () => {
  const folder = folderWith()
  await (await release({ directives: { dir: '.' } }, folder)).respcast.close()
  const directives = { 'jwt-leeway': 0, dir: folderWith() }
  const first = await release({ directives }, folder)
  const old = await first.token()
  await first.respcast.signOut('ann')
  await first.respcast.close()
  rmSync(join(directives.dir, 'token.log'))

  const second = await release({ directives }, folder)
  expect(await second.login(old)).toContain('token expired')
  expect(await second.login(await second.token())).toContain('OK')
})

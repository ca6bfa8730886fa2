import { once } from 'node:events'
import { createServer } from 'node:net'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { findRemote } from '../../../../server/host/cli/remote/url.ts'
import { configOf } from '../../../../server/host/embedding/config.ts'
import { defineChannels } from '../../../../server/backend/index.ts'
import { workingFolder } from '../../../support/application/attached.ts'
import { GRACEFUL, project, WAYS } from '../../../support/application/embedding-process.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { respcast } from '../../../support/process.ts'
import { ask } from '../../../support/wire/ask.ts'
import { connectWebSocket } from '../../../support/wire/resp-client.ts'
import { variants } from '../../../support/variants.ts'

const ADMIN = { RESPCAST_ADMIN_PASSWORD: 'the-password-of-the-operator' }
const statusOf = (url, init?) =>
  fetch(url, init).then(
    ({ status }) => status,
    () => 'closed',
  )
const basic = (login) => ({
  method: 'POST',
  body: '{}',
  headers: { authorization: `Basic ${btoa(login)}`, 'content-type': 'application/json' },
})

async function operated(way, variables = ADMIN, port?) {
  port ??= await freePort()
  const site = await project(way, onTestFinished).site(GRACEFUL, { 'admin-port': port }, variables)
  const url = `http://127.0.0.1:${port}`
  const opened = () => expect.poll(() => statusOf(`${url}/readyz`)).toBe(200)
  const shell = (...args) =>
    respcast({ onEnd: onTestFinished }, args, { env: { RESPCAST_URL: url, ...ADMIN } }).ended
  return { site, url, opened, shell }
}

describe.each(variants(WAYS))('with %s', (way) => {
  test('one directive and one variable give the console, the metrics and the command line', async () => {
    const { site, url, opened, shell } = await operated(way)
    await opened()
    const page = await site.page()
    expect(await (await fetch(url)).text()).toContain('<title>Respcast')
    expect(await (await fetch(`${url}/metrics`)).text()).toMatch(/^respcast_backplane_ready 1$/m)
    expect(await shell('ban', 'ann')).toMatchObject({ code: 0 })
    await expect.poll(() => page.room.status).toBe('denied')
    expect([(await site.stop()).code, site.log()]).toEqual([0, ''])
  })

  test('a job publishes through the site with one directive and one variable', async () => {
    const { site, job, files } = project(way, onTestFinished)
    const password = { RESPCAST_PASSWORD: 'the-password-of-the-jobs' }
    const web = await site(GRACEFUL, { 'http-api': true }, password)
    const page = await web.page()
    const variables = { ...password, RESPCAST_URL: `${web.origin}/respcast` }
    const program =
      "const backend = createBackend({ channels }); print(await backend.publish('room:1', 'done')); await backend.recheck('bob')"
    expect(await job(program, {}, variables)).toEqual({ code: 0, errors: '', printed: [1] })
    await expect.poll(() => page.seen).toEqual(['done'])
    expect(files()).toEqual(['.respcast'])
  })
})

test('the admin listener is closed by default, and on loopback unless it is told otherwise', async () => {
  const channels = defineChannels({ news: {} })
  expect(configOf({ channels }).integer('admin-port')).toBe(0)
  const open = { channels, directives: { 'admin-port': 8081 } }
  expect(configOf(open).list('admin-bind')).toEqual(['127.0.0.1', '-::1'])
  expect(configOf({ ...open, testing: true }).integer('admin-port')).toBe(0)
  const exposed = { 'admin-port': await freePort(), 'admin-bind': '0.0.0.0' }
  const { errors } = await project('attach', onTestFinished).job('', exposed, ADMIN)
  expect(errors).toContain('public interface without TLS')
})

test.each([ADMIN, {}])('with %j, it admits no client without a password', async (variables) => {
  const { site, url, opened } = await operated('embed', variables)
  await opened()
  const token = await (await site.post('/token', { channels: ['room:1'] })).text()
  for (const login of ['default:', 'admin:', 'admin:wrong', 'backend:', `jwt:${token}`])
    expect(await statusOf(`${url}/api/revocations`, basic(login))).toBe(401)
  for (const login of [['PING'], ['AUTH', 'default', 'a'], ['AUTH', 'admin', '']]) {
    const socket = await connectWebSocket(`${url.replace('http', 'ws')}/ws`)
    onTestFinished(() => socket.destroy())
    if (login.length > 1) await ask(socket, ...login)
    socket.command('CLIENT', 'LIST')
    expect(await socket.takeLine()).toMatch(/^-NOAUTH/)
  }
})

test("the administrator cannot stop Respcast, nor log in on the site's port", async () => {
  const { site, url, opened } = await operated('embed')
  await opened()
  const socket = await connectWebSocket(`${url.replace('http', 'ws')}/ws`)
  const outside = await connectWebSocket(`${site.origin.replace('http', 'ws')}/respcast/ws`)
  const answers = []
  for (const each of [socket, outside]) {
    onTestFinished(() => each.destroy())
    each.command('AUTH', 'admin', ADMIN.RESPCAST_ADMIN_PASSWORD)
    answers.push(await each.takeLine())
  }
  socket.command('SHUTDOWN')
  expect([...answers, await socket.takeLine()].map((line) => line.split(' ')[0])).toEqual([
    '+OK',
    '-WRONGPASS',
    '-NOPERM',
  ])
})

test.each([
  [{ RESPCAST_USERNAME: 'job' }, {}],
  [{}, { 'http-api-users': 'job' }],
])("with %j and %j, another user's password makes no user backend", (variables, directives) => {
  onTestFinished(() => void vi.unstubAllEnvs())
  for (const [name, value] of Object.entries({ RESPCAST_PASSWORD: 'short', ...variables }))
    vi.stubEnv(name, value)
  expect(configOf({ directives: { 'http-api': true, ...directives } }).lines('user')).toEqual([])
})

test.each([
  ['http://127.0.0.1:8081', true],
  ['http://127.0.0.1:8080/respcast', true],
  ['http://127.0.0.1:8080', false],
])(
  "with the administrator's password and no configuration, %s is used over HTTP: %s",
  (RESPCAST_URL, isUsed) => {
    workingFolder()
    onTestFinished(() => void vi.unstubAllEnvs())
    for (const [name, value] of Object.entries({ RESPCAST_URL, ...ADMIN })) vi.stubEnv(name, value)
    expect(findRemote({ argv: [] }) !== undefined).toBe(isUsed)
  },
)

test('a port in use is logged, spares the pages, and is opened when it is free', async () => {
  const other = createServer()
  await once(other.listen(0, '127.0.0.1'), 'listening')
  const { site, opened } = await operated('embed', ADMIN, other.address().port)
  await site.page()
  expect(site.log()).toMatch(/admin listener is not open[^]*already in use/)
  other.close()
  await opened()
})

test('explain leaves a declared channel that no page has opened to the callback', async () => {
  const { site, shell } = await operated('embed')
  await site.page()
  for (const channel of ['room:2', 'room:secret']) {
    const result = await site.call('explain', 'ann', channel)
    expect(result).not.toHaveProperty('allowed')
    expect(result.verdicts).toMatchObject([
      { declared: true, fix: expect.stringMatching(/no open page.*callback/) },
    ])
    const { output } = await shell('explain', 'ann', channel)
    expect(output).toMatch(/no open page.*callback/)
    expect(output).not.toMatch(/cannot subscribe|issue a token/)
  }
  expect(await site.call('explain', 'ann', 'room:1')).toMatchObject({ allowed: true })
  expect(await site.call('explain', 'ann', 'undeclared')).toMatchObject({ allowed: false })
})

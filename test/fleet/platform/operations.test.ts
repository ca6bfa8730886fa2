import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { createBackend } from '../../../server/backend/index.ts'
import { folderWith } from '../../support/folder.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { startPlatform } from '../../support/platform/platform.ts'
import { ADMIN, VARIABLES } from '../../support/platform/variables.ts'
import { eventually } from '../../support/upstream/real-fleet.ts'
import { variants } from '../../support/variants.ts'

const ENV = {
  ...VARIABLES,
  ...ADMIN,
  RESPCAST_CONF_UPSTREAM_LEASE: '3',
  RESPCAST_CONF_DRAIN_GRACE_SECONDS: '0',
}
const HTTPS = { 'x-forwarded-for': '127.0.0.1', 'x-forwarded-proto': 'https' }

const backendOf = ({ port }, env = ENV) => createBackend({ url: `http://127.0.0.1:${port}`, env })

async function statusOf({ port }, path, headers = {}) {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers })
  await response.body.cancel()
  return response.status
}

async function listen(server, sub, env = ENV) {
  const token = await backendOf(server, env).token(sub, { channels: ['room:1'] })
  return statusOf(server, '/events?channel=room:1', { authorization: `Bearer ${token}` })
}

/** Logs in as the console does, and sends a command. */
async function inConsole({ port }, command) {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/admin/ws`, { headers: HTTPS })
  await once(socket, 'open')
  let reply
  for (const line of [`AUTH admin ${ADMIN.RESPCAST_ADMIN_PASSWORD}`, command]) {
    const words = line.split(' ').map((word) => `$${word.length}\r\n${word}\r\n`)
    socket.send(Buffer.from(`*${words.length}\r\n${words.join('')}`))
    reply = String((await once(socket, 'message'))[0])
  }
  socket.close()
  return reply
}

test('the health check, the console and a ban outlast an outage of a Redis without a disk', async () => {
  const platform = await startPlatform()
  const env = { ...ENV, RESPCAST_CONF_HISTORY: 'room:*', RESPCAST_CONF_PRESENCE: 'room:*' }
  const instance = await platform.start(env)
  await backendOf(instance).ban('mallory')
  const health = new Set()
  const checked = (read) =>
    eventually(async () => {
      health.add(await statusOf(instance, '/healthz'))
      return read()
    })
  await platform.outage(async () => {
    await checked(platform.log).toContain('gateway lease expired')
    expect(await statusOf(instance, '/readyz')).toBe(503)
    expect(await statusOf(instance, '/admin/', HTTPS)).toBe(200)
    expect(await inConsole(instance, 'INFO upstream')).toContain('ECONNREFUSED')
    const authorization = `Basic ${btoa(`admin:${ADMIN.RESPCAST_ADMIN_PASSWORD}`)}`
    const facts = await fetch(`http://127.0.0.1:${instance.port}/admin/api/doctor`, {
      method: 'POST',
      headers: { ...HTTPS, authorization, 'content-type': 'application/json' },
      body: '{}',
    })
    expect((await facts.json()).health.upstreamProblems.join()).toContain('ECONNREFUSED')
  })
  await checked(() => statusOf(instance, '/readyz')).toBe(200)
  expect([...health]).toEqual([200])
  await instance.kill()
  const next = await platform.start(ENV)
  expect([await listen(next, 'mallory'), await listen(next, 'ann')]).toEqual([401, 200])
})

test.each(variants(['ACL SETUSER browsers off', 'ACL DELUSER browsers']))(
  'after %s, a new instance is ready, and its console resumes logins',
  async (command) => {
    const platform = await startPlatform()
    await inConsole(await platform.start(ENV), command)
    const next = await platform.start(ENV)
    expect([await statusOf(next, '/readyz'), await listen(next, 'ann')]).toEqual([200, 401])
    await eventually(platform.log).toContain('token logins are paused')
    await inConsole(next, 'ACL SETUSER browsers on &room:* +@all')
    expect(await listen(next, 'ann')).toBe(200)
  },
)

test('a rollback corrects the channels soon after the bad instance is killed', async () => {
  const platform = await startPlatform()
  await platform.deploy(ENV)
  await platform.deploy({ ...ENV, RESPCAST_CHANNELS: 'rom:*' })
  const back = await platform.start(ENV)
  expect(await listen(back, 'ann')).toBe(403)
  platform.killCurrent()
  await eventually(() => listen(back, 'ann')).toBe(200)
})

test("the runbook's variables rotate the token secret", async () => {
  const old = { ...ENV, RESPCAST_JWT_SECRET: 'a sécret with  spaces, #, \\, " and $ in it=' }
  const cwd = folderWith({
    '.env': Buffer.from(`RESPCAST_JWT_SECRET='${old.RESPCAST_JWT_SECRET}'\n`),
  })
  const script = namedBlock('docs/operate/operations.md', 'platform-rotation')
  const lines = execFileSync('sh', ['-c', script], { cwd, encoding: 'utf8' }).trim().split('\n')
  const both = { ...ENV, ...Object.fromEntries(lines.map((line) => line.split(/=(.*)/))) }
  const next = { ...ENV, RESPCAST_JWT_SECRET: both.RESPCAST_JWT_SECRET }
  const platform = await startPlatform()
  const statuses = []
  for (const env of [old, both, next]) {
    await platform.deploy(env)
    statuses.push([await listen(platform, 'ann', old), await listen(platform, 'ann', next)])
  }
  expect(statuses).toEqual([
    [200, 401],
    [200, 200],
    [401, 200],
  ])
})

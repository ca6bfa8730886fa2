import { setTimeout as sleep } from 'node:timers/promises'
import { parseEnv } from 'node:util'
import { createClient } from '@redis/client'
import { expect, onTestFinished, test } from 'vitest'
import { WebSocket } from 'ws'
import { createBackend } from '../../../server/backend/index.ts'
import { adaptWebSocket } from '../../../web/client/connection/web-socket.ts'
import { connect } from '../../../web/client/index.ts'
import { ENVIRONMENT } from '../../support/client/browser-client.ts'
import { makeCertificates } from '../../support/network/certificates.ts'
import { opener } from '../../support/wire/opened.ts'
import { startPlatform } from '../../support/platform/platform.ts'
import { ADMIN, VARIABLES } from '../../support/platform/variables.ts'
import { commandHere, respcast } from '../../support/process.ts'
import { eventually } from '../../support/upstream/real-fleet.ts'
import { variant } from '../../support/variants.ts'

const open = opener()
const origin = VARIABLES.RESPCAST_ORIGINS
const USERS = 300
const ROOMS = 10

/** The client library, from an address of its own. */
function page(url, backend, id) {
  const options = { origin, localAddress: `127.1.${id >> 7}.${(id & 127) + 1}` }
  const client = connect(
    `${url.replace('http', 'ws')}/ws`,
    { token: () => backend.token(`${id}`, { channels: ['room:*', 'org:*'] }) },
    {
      ...ENVIRONMENT,
      openSocket: (address, protocols, listener) =>
        adaptWebSocket(new WebSocket(address, [...protocols], options), listener),
    },
  )
  onTestFinished(() => client.close())
  return client
}

variant(
  'over five deploys, followers lose nothing, a ban holds, and changed variables apply',
  { tags: 'linux', timeout: 240_000 },
  async () => {
    const platform = await startPlatform()
    const { url } = platform
    const first = parseEnv(
      (
        await commandHere([
          'init',
          '--env',
          '--origin',
          origin,
          '--channels',
          'room:*',
          '--history',
          'room:* count 5000 age 3600',
          '--presence',
        ])
      ).output,
    )
    const backendOf = (env) => createBackend({ url, env })
    const publish = (env, channel = 'room:probe') =>
      backendOf(env)
        .publish(channel, '')
        .then(
          () => 'ok',
          (error) => `${error.code} ${error.message}`,
        )
    const listen = async (sub, channel) => {
      const authorization = `Bearer ${await backendOf(first).token(sub, { channels: [channel] })}`
      const response = await fetch(`${url}/events?channel=${channel}`, {
        headers: { authorization, origin },
      })
      await response.body.cancel()
      return response.status
    }
    await platform.deploy(first)
    await backendOf(first).ban('mallory')

    const received = await Promise.all(
      Array.from({ length: USERS }, async (_, id) => {
        const events = []
        const room = page(url, backendOf(first), id).subscribe(
          `room:${id % ROOMS}`,
          (message) => events.push(message.text()),
          { from: 'start' },
        )
        room.addEventListener('gap', () => events.push('gap'))
        await room.ready
        return events
      }),
    )
    const redis = await createClient({ url: platform.redisUrl }).connect()
    const published = []
    const done = new AbortController()
    const publishing = (async () => {
      while (!done.signal.aborted) {
        for (let room = 0; room < ROOMS; room++)
          await redis.publish(`room:${room}`, `${published.length}`)
        published.push(`${published.length}`)
        await sleep(100)
      }
      redis.destroy()
    })()
    const stopPublishing = () => {
      done.abort()
      return publishing
    }
    onTestFinished(stopPublishing)
    const deploy = async (env, whileBothRun?) => {
      const code = await platform.deploy(env, whileBothRun)
      expect([await listen('mallory', 'room:1'), await listen('ann', 'room:1')]).toEqual([401, 200])
      const count = published.length
      await eventually(() => received.filter((events) => events.length <= count).length).toBe(0)
      return code
    }

    expect(await deploy(first)).toBe(0)

    const rotated = { ...first, RESPCAST_PASSWORD: 'canary-of-the-second-password' }
    await deploy(rotated, async () => {
      const restarted = await platform.start(first)
      expect([await publish(first), await publish(rotated)]).toEqual([
        expect.stringMatching(/^WRONGPASS/),
        'ok',
      ])
      await restarted.stop()
    })
    expect(await publish(rotated, 'org:12')).toMatch(/^NOPERM.*org:12.*RESPCAST_CHANNELS/)
    expect(await listen('ann', 'org:12')).toBe(403)

    // This instance asks for a drain that the platform cuts short.
    const wider = { ...rotated, RESPCAST_CHANNELS: 'room:*,org:*' }
    await deploy({ ...wider, RESPCAST_CONF_DRAIN_SECONDS: '600' })
    expect([await publish(wider, 'org:12'), await listen('ann', 'org:12')]).toEqual(['ok', 200])
    expect(await deploy(wider)).toBeNull()

    await deploy(rotated)
    await eventually(() => listen('ann', 'org:12')).toBe(403)
    expect([await publish(first), await publish(rotated)]).toEqual([
      expect.stringMatching(/^WRONGPASS/),
      'ok',
    ])

    expect(await redis.keys('*:state')).toEqual(['{respcast:default/1}:state'])
    await stopPublishing()
    await eventually(() => [...new Set(received.map(String))]).toEqual([String(published)])
    expect(platform.log()).toMatch(/"by":"backend".*mallory.*audit record/)
    expect(platform.log()).toMatch(/org:12.*RESPCAST_CHANNELS.*ceiling denies/)
    for (const secret of ['canary', first.RESPCAST_PASSWORD, first.RESPCAST_JWT_SECRET, 'eyJ'])
      expect(platform.log()).not.toContain(secret)
  },
)

test('the command line checks and operates it over HTTPS', async () => {
  const certificates = await makeCertificates()
  onTestFinished(() => certificates.remove())
  const platform = await startPlatform(certificates.server)
  const variables = {
    ...VARIABLES,
    ...ADMIN,
    RESPCAST_CONF_HISTORY: 'room:*',
    RESPCAST_CONF_PRESENCE: 'room:*',
  }
  await platform.deploy(variables)
  const env = {
    ...variables,
    RESPCAST_URL: `${platform.url}/`,
    NODE_EXTRA_CA_CERTS: certificates.ca,
  }
  const run = (line) => respcast(open, line.split(' '), { env }).ended
  expect((await run('doctor room:7')).output).toContain('13 passed, 0 failed, 0 skipped')
  expect(await run('ban 42')).toMatchObject({
    code: 0,
    errors: expect.stringContaining(platform.url),
  })
  expect((await run('explain 42 room:7')).output).toContain('permanent')
  expect(await run('audit')).toMatchObject({
    code: 1,
    errors: expect.stringContaining('administrator'),
  })
  expect((await run(`audit --url ${platform.url}/admin`)).output).toContain('sub 42')
})

import { expect, test } from 'vitest'
import { backendUser, commandWith, envOf } from '../../support/programs/command-env.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'

const directives = {
  history: 'room:*',
  presence: 'room:*',
  'http-api': 'yes',
  user: [backendUser()],
}
const STATE = '{respcast:default}:state'

const doctor = ({ httpPort }) =>
  commandWith(envOf({ url: `http://127.0.0.1:${httpPort}` }), 'doctor')
const says = (code, pattern) => ({ code, output: expect.stringMatching(pattern) })
const login = async (gateway, sub) => gateway.ask(`AUTH jwt ${await tokenOf(sub)}`)

test.each([
  ['+config', /has no persistence/],
  ['-config', /no sign of persistence/],
])('an upstream without a disk is a warning for a user with %s', async (rule, text) => {
  const fleet = await RealFleet.start()
  await fleet.upstream.ask('ACL', 'SETUSER', 'default', rule)
  const gateway = await fleet.add('a', { directives })
  await eventually(() => gateway.warnings(text)).toHaveLength(1)
  expect(await doctor(gateway)).toMatchObject(says(0, /^warning +persistence .*\n.*appendonly/m))
})

test('a gateway reports a policy that has changed, serves after a reconnect, and restores an evicted ban', async () => {
  const fleet = await RealFleet.start()
  const { upstream } = fleet
  const gateway = await fleet.add('a', { directives })
  await gateway.ask('TOKEN REVOKE SUB mallory HARD PERSIST')
  await upstream.ask('CONFIG', 'SET', 'maxmemory', '25mb', 'maxmemory-policy', 'allkeys-lru')
  expect(await doctor(gateway)).toMatchObject(
    says(1, /^FAILED +upstream .*allkeys-lru.*\n.*noeviction/m),
  )
  await gateway.link.stop()
  await upstream.ask('DEL', STATE)
  await gateway.link.accept()
  await eventually(async () =>
    (await upstream.ask('HVALS', STATE)).map((value) => Buffer.from(value)).join(),
  ).toContain('mallory')
  await gateway.ready()
  expect(gateway.warnings(/allkeys-lru/)).toHaveLength(1)
})

test.each(['noeviction', 'volatile-lru'])(
  'a full upstream with %s is named, keeps its bans and takes new ones',
  async (policy) => {
    const fleet = await RealFleet.start()
    const gateway = await fleet.add('a', { directives })
    await gateway.ask('TOKEN REVOKE SUB eve HARD TTL 3600')
    await fleet.upstream.ask('CONFIG', 'SET', 'maxmemory', '1', 'maxmemory-policy', policy)
    expect(await doctor(gateway)).toMatchObject(
      says(1, /^FAILED +upstream .*is full.*\n.*raise the upstream's maxmemory/m),
    )
    expect(gateway.warnings(/is full: it uses/)).toHaveLength(1)
    await gateway.ask('TOKEN REVOKE SUB mallory HARD PERSIST')
    await gateway.stop()
    const next = await fleet.add('b')
    expect(await login(next, 'ann')).toBe('OK')
    for (const sub of ['eve', 'mallory']) expect(await login(next, sub)).toMatch(/^-WRONGPASS/)
  },
)

test('doctor warns before a deploy runs out of connections, and the gateway that does names the limit', async () => {
  const fleet = await RealFleet.start()
  await fleet.upstream.ask('CONFIG', 'SET', 'maxclients', '20')
  const first = await fleet.add('a', { directives })
  expect((await doctor(first)).output).not.toContain('maxclients')
  await fleet.add('b', { directives })
  await eventually(() => doctor(first)).toMatchObject(
    says(0, /^warning +connections .*12 connections at maxclients 20.* 12 more/m),
  )
  await fleet.add('c', { directives })
  const last = await fleet.add('d', { directives, isUnready: true })
  await eventually(async () => (await last.problems()).join()).toContain('maxclients')
  expect(last.warnings(/maxclients/)).not.toEqual([])
})

test.each([
  ['database', '/1', 'default'],
  ['namespace', '/0', 'staging'],
])(
  'deployments that accept sharing and differ in their %s are both warned',
  async (_what, path, namespace) => {
    const fleet = await RealFleet.start()
    const production = await fleet.add('a', { directives })
    const upstream = `redis://127.0.0.1:${fleet.upstream.port}${path}`
    const staging = await fleet.add('b', {
      directives: { ...directives, upstream, 'upstream-namespace': namespace },
    })
    for (const gateway of [production, staging]) {
      expect(await doctor(gateway)).toMatchObject(
        says(0, /^warning +isolation .*\n.*its own Redis server/m),
      )
      expect(gateway.warnings(/Pub\/Sub ignores database numbers/)).toHaveLength(1)
    }
    await staging.stop()
    await eventually(async () => (await doctor(production)).output).not.toContain('isolation')
  },
)

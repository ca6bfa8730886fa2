import { describe, expect, test } from 'vitest'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'

const OPS = 'ops on >ops ~* &* +@all'
const V1 = [OPS, 'backend on >one +ping', 'legacy on >legacy +ping']
const V2 = [OPS, 'backend on >two +ping', 'added on >added +ping']
const LOGINS = ['backend one', 'backend two', 'backend manual', 'legacy legacy', 'added added']
const AT_V1 = ['backend one', 'legacy legacy']
const AT_V2 = ['backend two', 'added added']

const asFile = (users) => users.map((user) => `user ${user}\n`).join('')
const inEnvironment = (users) => ({ env: { RESPCAST_CONF_USER: users.join('\n') } })
const withCeiling = (name) => ({
  ...inEnvironment([`${name} on &* +@all`]),
  directives: { 'jwt-ceiling': name },
})

/** The logins that work. */
async function loginsAt(gateway) {
  await gateway.ask('AUTH ops ops', 'CONFIG SET auth-failure-delay 0')
  const replies = await Promise.all(LOGINS.map((login) => gateway.ask(`AUTH ${login}`)))
  return LOGINS.filter((_login, at) => replies[at] === 'OK')
}

/** Long enough for a gateway to have acted on what it has seen. */
async function heartbeats(fleet) {
  const registry = async () =>
    JSON.stringify(await fleet.upstream.ask('HVALS', '{respcast:default}:nodes'))
  for (let count = 0; count < 3; count++) await eventually(registry).not.toBe(await registry())
}

describe.each([
  ['the environment', inEnvironment],
  ['an ACL file', (users) => ({ acl: asFile(users) })],
])('a deploy without a disk, with users in %s', (_source, withUsers) => {
  test('applies edits at once, removals at its end, and a rollback at the end of that', async () => {
    const fleet = await RealFleet.start()
    const old = await fleet.add('old', withUsers(V1))
    const next = await fleet.add('next', withUsers(V2))
    expect(await loginsAt(next)).toEqual(['backend two', 'legacy legacy', 'added added'])
    await old.stop()
    await eventually(() => loginsAt(next)).toEqual(AT_V2)

    const back = await fleet.add('back', withUsers(V1))
    await heartbeats(fleet)
    expect(await loginsAt(back)).toEqual(AT_V2)
    expect(back.warnings(/once the gateways/)).toMatchObject([
      { users: ['added', 'backend', 'legacy'] },
    ])
    await next.stop()
    await eventually(() => loginsAt(back)).toEqual(AT_V1)
  })

  test('keeps the changes and deletions of an operator while the users are unchanged', async () => {
    const fleet = await RealFleet.start()
    const old = await fleet.add('old', withUsers(V1))
    await old.ask(
      'ACL SETUSER backend resetpass >manual',
      'ACL DELUSER legacy',
      'ACL SETUSER added on >added',
    )
    await old.stop()
    for (const users of [V1, [...V1, 'role:new off']]) {
      const next = await fleet.add('next', withUsers(users))
      expect(await loginsAt(next)).toEqual(['backend manual', 'added added'])
      await next.stop()
    }
  })
})

test('an old instance restores nothing when it keeps running, or restarts after the new one has crashed', async () => {
  const fleet = await RealFleet.start()
  const directives = { 'upstream-lease': '3' }
  const old = await fleet.add('old', inEnvironment(V1))
  const next = await fleet.add('next', { ...inEnvironment(V2), directives })
  await next.stop()
  await heartbeats(fleet)
  expect(await loginsAt(old)).toContain('backend two')
  await next.start()
  await next.crash()
  await old.wipe()
  await old.start({ directives })
  await heartbeats(fleet)
  await heartbeats(fleet)
  expect(await loginsAt(old)).toEqual(['backend two', 'legacy legacy', 'added added'])
})

test('a rollback applies when the lease of a gateway that was killed before it ends', async () => {
  const fleet = await RealFleet.start()
  const add = (name, users) =>
    fleet.add(name, { ...inEnvironment(users), directives: { 'upstream-lease': '3' } })
  const old = await add('old', V1)
  const next = await add('next', V2)
  await old.stop()
  await eventually(() => loginsAt(next)).toEqual(AT_V2)
  await next.crash()
  const back = await add('back', V1)
  await eventually(() => loginsAt(back)).toEqual(AT_V1)
})

test('a change by an operator during a rollback wins', async () => {
  const fleet = await RealFleet.start()
  await (await fleet.add('old', inEnvironment(V1))).stop()
  const next = await fleet.add('next', inEnvironment(V2))
  const back = await fleet.add('back', inEnvironment(V1))
  await next.ask('ACL SETUSER backend resetpass >manual')
  await next.stop()
  await eventually(() => loginsAt(back)).toEqual(['backend manual', 'legacy legacy'])
})

test.each([
  ['no users', {}],
  ['users from another source', inEnvironment(['role:other off'])],
])('a gateway with %s removes none, and does not open default', async (_what, options) => {
  const fleet = await RealFleet.start()
  await (await fleet.add('old', { acl: asFile(['default off', ...V1]) })).stop()
  const next = await fleet.add('next', options)
  expect(await loginsAt(next)).toEqual(AT_V1)
  expect(await next.ask('PING')).toMatch(/^-NOAUTH/)
})

test('an outdated file from acl-autosave is no edit', async () => {
  const fleet = await RealFleet.start()
  const [a, b] = [
    await fleet.add('a', { acl: asFile(V1) }),
    await fleet.add('b', { acl: asFile(V1) }),
  ]
  await a.ask('ACL SETUSER backend resetpass >two', 'ACL SETUSER added on >added')
  await a.wipe()
  await b.ask('ACL SETUSER backend resetpass >manual', 'ACL DELUSER added')
  await b.stop()
  expect(await loginsAt(await a.start())).toEqual(['backend manual', 'legacy legacy'])
})

test('an old configuration is still recognized after the upstream has lost its data', async () => {
  const fleet = await RealFleet.start()
  await (await fleet.add('old', inEnvironment(V1))).stop()
  await fleet.add('next', inEnvironment(V2))
  await fleet.upstream.ask('FLUSHALL')
  await eventually(() =>
    fleet.upstream.ask('HEXISTS', '{respcast:default}:state', 'u:backend'),
  ).toBe(1)
  expect(await loginsAt(await fleet.add('again', inEnvironment(V1)))).toEqual(AT_V2)
})

test('a rollback to a removed ceiling becomes ready beside the gateway that it replaces', async () => {
  const fleet = await RealFleet.start()
  await (await fleet.add('old', withCeiling('pages'))).stop()
  const next = await fleet.add('next', withCeiling('browsers'))
  expect(await next.ask('ACL USERS')).toEqual(['browsers', 'default'])
  const back = await fleet.add('back', withCeiling('pages'))
  expect(await back.ask('ACL USERS')).toEqual(['browsers', 'default', 'pages'])
})

test('a gateway whose ceiling another configuration removes is not ready, and the public port leaves the reason to the log', async () => {
  const fleet = await RealFleet.start()
  const [a, b] = [
    await fleet.add('a', withCeiling('pages')),
    await fleet.add('b', withCeiling('pages')),
  ]
  await a.restart(withCeiling('browsers'))
  const reason = expect.stringContaining('does not exist')
  await eventually(() => b.problems()).toEqual([reason])
  for (let count = 0; count < 2; count++) {
    const response = await fetch(`http://127.0.0.1:${b.httpPort}/readyz`)
    expect([response.status, await response.json()]).toEqual([503, { status: 'not ready' }])
  }
  expect(b.warnings(/health check/)).toMatchObject([{ reason }])
})

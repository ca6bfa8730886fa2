import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { freePort } from '../../support/network/free-port.ts'
import { opener } from '../../support/wire/opened.ts'
import { respcast } from '../../support/process.ts'
import { eventually, RealFleet, type Member } from '../../support/upstream/real-fleet.ts'
import { askNode, waitUntil } from '../../support/topologies/ask-node.ts'
import { variant } from '../../support/variants.ts'

const open = opener()

const OPS = 'user ops on >ops-secret ~* &* +@all\n'
const CLOSED = `user default off\n${OPS}`
const WIDE = 'user role:member off &news &chat +subscribe\n'
const NARROW = 'user role:member off &news +subscribe\n'
const AS_OPS = 'AUTH ops ops-secret'
const NO_AUTH = '-NOAUTH Authentication required.'
const WRONG = expect.stringMatching(/^-WRONGPASS/)

async function channelsOf(gateway: Member, user: string) {
  const reply = await gateway.ask(AS_OPS, `ACL GETUSER ${user}`)
  return Array.isArray(reply) ? reply[reply.indexOf('channels') + 1] : reply
}

function backupsOf({ folder }: Member) {
  const names = readdirSync(folder).filter((name) => name.endsWith('.bak'))
  return names.map((name) => readFileSync(join(folder, name), 'latin1'))
}

test('the development profile leaves no users behind', async () => {
  const fleet = await RealFleet.start()
  const port = await freePort()
  const dev = respcast(open, [
    ...['--upstream', `redis://127.0.0.1:${fleet.upstream.port}`, '--port', `${port}`],
    ...['--http-port', `${await freePort()}`, '--admin-port', `${await freePort()}`],
  ])
  await dev.says('Ctrl-C')
  expect(dev.output()).toContain('users are stored in the upstream')
  await waitUntil('it serves', async () => (await askNode({ port }, 'PUBLISH', 'a', 'b')) === 0)
  await askNode({ port }, 'ACL', 'SETUSER', 'role:demo', 'resetchannels')
  dev.child.kill('SIGINT')
  await dev.ended
  const a = await fleet.add('a', { acl: CLOSED })
  expect(await a.ask('ACL USERS')).toBe(NO_AUTH)
  expect(await a.ask(AS_OPS, 'ACL USERS')).toEqual(['default', 'ops'])
})

describe('an edit of the local configuration', () => {
  test('applies to the whole fleet at the next start', async () => {
    const fleet = await RealFleet.start()
    const acl = `${OPS}${WIDE}user old on >pw\n`
    const [a, b] = [await fleet.add('a', { acl }), await fleet.add('b', { acl })]
    await a.restart({ acl: `${CLOSED}${NARROW}user new on >pw\n` })
    await eventually(() => b.ask('PING')).toBe(NO_AUTH)
    for (const gateway of [a, b]) {
      expect(await gateway.ask('PING')).toBe(NO_AUTH)
      expect(await channelsOf(gateway, 'role:member')).toBe('&news')
      expect(await gateway.ask(AS_OPS, 'ACL USERS')).toEqual(
        'default new ops role:member'.split(' '),
      )
    }
    expect(a.warnings(/users changed/)).toMatchObject([
      { users: 'default new old role:member'.split(' ') },
    ])
  })

  test('does not undo what changed in the fleet while the gateway was down', async () => {
    const fleet = await RealFleet.start()
    const acl = `${OPS}${WIDE}user gone on >pw\n`
    const [a, b] = [await fleet.add('a', { acl }), await fleet.add('b', { acl })]
    await a.stop()
    await b.ask('ACL SETUSER role:member resetchannels', 'ACL DELUSER gone')
    await a.start({ acl: `user default off\n${acl}` })
    expect(await a.ask('PING')).toBe(NO_AUTH)
    expect(await channelsOf(a, 'role:member')).toBe('')
    expect(await channelsOf(a, 'gone')).toBeNull()
  })

  test('made by ACL LOAD does not undo what changed while the gateway was down', async () => {
    const fleet = await RealFleet.start()
    const acl = `${OPS}${WIDE}user gone on >pw\n`
    const [a, b] = [await fleet.add('a', { acl }), await fleet.add('b', { acl })]
    await a.stop()
    await b.ask('ACL SETUSER role:member resetchannels', 'ACL DELUSER gone')
    await a.start()
    expect(await a.ask('ACL LOAD')).toBe('OK')
    expect(await channelsOf(b, 'role:member')).toBe('')
    expect(await channelsOf(b, 'gone')).toBeNull()
  })

  test.each([{}, { 'upstream-local-users': 'default' }])(
    'made by ACL LOAD keeps requirepass, with %j',
    async (directives) => {
      const fleet = await RealFleet.start()
      const a = await fleet.add('a', { acl: OPS, directives: { ...directives, requirepass: 'pw' } })
      expect(await a.ask(AS_OPS, 'ACL LOAD')).toBe('OK')
      expect([await a.ask('PING'), await a.ask('AUTH pw')]).toEqual([NO_AUTH, 'OK'])
    },
  )

  test('is applied once', async () => {
    const fleet = await RealFleet.start()
    const a = await fleet.add('a', { acl: OPS + NARROW, directives: { 'acl-autosave': 'no' } })
    await a.restart({ acl: OPS + WIDE })
    expect(await channelsOf(a, 'role:member')).toBe('&news &chat')
    await a.ask('ACL SETUSER role:member resetchannels')
    await a.restart()
    expect(await channelsOf(a, 'role:member')).toBe('')
  })

  test.each([
    ['requirepass', (pw: string) => ({ conf: `requirepass ${pw}\n` }), 'default'],
    ['the environment', (pw: string) => ({ env: { RESPCAST_CONF_REQUIREPASS: pw } }), 'default'],
    ['a user line', (pw: string) => ({ conf: `user backend on >${pw} +ping\n` }), 'backend'],
    ['the ACL file', (pw: string) => ({ acl: `user backend on >${pw} +ping\n` }), 'backend'],
  ])('rotates a password in %s', async (_where, optionsOf, user) => {
    const fleet = await RealFleet.start()
    const [a, b] = [await fleet.add('a', optionsOf('old')), await fleet.add('b', optionsOf('old'))]
    await a.restart(optionsOf('new'))
    await eventually(() => b.ask(`AUTH ${user} new`)).toBe('OK')
    for (const gateway of [a, b]) {
      expect(await gateway.ask(`AUTH ${user} old`)).toEqual(WRONG)
      expect(await gateway.ask(`AUTH ${user} new`)).toBe('OK')
    }
  })

  test('applies locally while the upstream is away, and everywhere afterwards', async () => {
    const fleet = await RealFleet.start()
    const [a, b] = [await fleet.add('a', { acl: OPS }), await fleet.add('b', { acl: OPS })]
    await a.stop()
    await a.link.stop()
    await a.start({ acl: CLOSED, isUnready: true })
    expect(await a.ask('ACL USERS')).toBe(NO_AUTH)
    await a.link.accept()
    await a.ready()
    await eventually(() => b.ask('PING')).toBe(NO_AUTH)
  })

  test('is not overwritten by acl-autosave before the restart', async () => {
    const fleet = await RealFleet.start()
    const acl = OPS + WIDE
    const [a, b] = [await fleet.add('a', { acl }), await fleet.add('b', { acl })]
    writeFileSync(b.aclPath, CLOSED + WIDE)
    expect(await a.ask('ACL SETUSER role:other &x')).toBe('OK')
    expect(await b.ask('ACL SETUSER role:other &y')).toBe('OK')
    expect(readFileSync(b.aclPath, 'latin1')).toBe(CLOSED + WIDE)
    expect(b.warnings(/aclfile was edited/)).toHaveLength(1)
    await b.restart()
    expect(await b.ask('PING')).toBe(NO_AUTH)
    expect(await channelsOf(b, 'role:other')).toBe('&x &y')
  })

  test.each([
    ['acl-autosave', { acl: OPS }, 'PING'],
    ['ACL SAVE', { acl: OPS, directives: { 'acl-autosave': 'no' } }, 'ACL SAVE'],
    ['CONFIG REWRITE', { conf: OPS }, 'CONFIG REWRITE'],
  ])('is not confused with what %s wrote', async (_writer, options, command) => {
    const fleet = await RealFleet.start()
    const [a, b] = [await fleet.add('a', options), await fleet.add('b', options)]
    expect(await a.ask('ACL SETUSER role:member &news', command)).toMatch(/^(OK|PONG)$/)
    await a.stop()
    await b.ask('ACL DELUSER role:member')
    await a.start()
    expect(await channelsOf(a, 'role:member')).toBeNull()
  })

  test('is not applied again at the next start after ACL LOAD', async () => {
    const fleet = await RealFleet.start()
    const a = await fleet.add('a', { acl: OPS + NARROW, directives: { 'acl-autosave': 'no' } })
    writeFileSync(a.aclPath, OPS + WIDE)
    expect(await a.ask('ACL LOAD')).toBe('OK')
    await a.ask('ACL SETUSER role:member resetchannels')
    await a.restart()
    expect(await channelsOf(a, 'role:member')).toBe('')
  })
})

describe('a gateway with a new disk', () => {
  test('keeps default closed, and names the users that differ until ACL LOAD', async () => {
    const fleet = await RealFleet.start()
    const a = await fleet.add('a', { acl: `${OPS}${WIDE}user old on >pw\n` })
    const b = await fleet.add('b', { acl: `${CLOSED}${NARROW}user new on >pw\n` })
    const users = ['default', 'old']
    expect(await b.ask('PING')).toBe(NO_AUTH)
    expect(await channelsOf(b, 'role:member')).toBe('&news')
    expect(b.warnings(/once the gateways/)).toMatchObject([{ users }])
    await eventually(async () => (await a.nodes())['b']?.['differing-users']).toEqual(users)
    expect((await a.nodes())['a']?.['differing-users']).toEqual(['new'])

    await b.restart()
    await a.ask('ACL SETUSER default -flushall')
    expect(await b.ask('PING')).toBe(NO_AUTH)
    expect((await b.nodes(AS_OPS))['b']?.['differing-users']).toEqual(users)

    expect(await b.ask(AS_OPS, 'ACL LOAD')).toBe('OK')
    expect((await b.nodes(AS_OPS))['b']?.['differing-users']).toEqual([])
    expect(await a.ask('PING')).toBe(NO_AUTH)
  })

  test('accepts its own requirepass, not the old one', async () => {
    const fleet = await RealFleet.start()
    const a = await fleet.add('a', { conf: 'requirepass old\n' })
    await a.wipe()
    await a.start({ conf: 'requirepass new\n' })
    expect(await a.ask('AUTH old')).toEqual(WRONG)
    expect(await a.ask('AUTH new')).toBe('OK')
    expect(a.warnings(/users changed/)).toMatchObject([{ users: ['default'] }])
  })

  test('keeps the narrower permissions of its default', async () => {
    const fleet = await RealFleet.start()
    await fleet.add('a')
    const b = await fleet.add('b', { acl: 'user default on nopass &news +publish\n' })
    expect(await b.ask('PUBLISH news x')).toBe(0)
    expect(await b.ask('PUBLISH chat x')).toMatch(/^-NOPERM/)
    expect(await b.ask('ACL USERS')).toMatch(/^-NOPERM/)
  })

  test('is not opened by older state that returns after the upstream was emptied', async () => {
    const fleet = await RealFleet.start()
    const a = await fleet.add('a', { acl: OPS })
    await a.ask('ACL SETUSER default -flushall')
    await a.stop()
    await fleet.restartEmpty()
    const b = await fleet.add('b', { acl: CLOSED })
    await a.start()
    await eventually(() => b.warnings(/differ from/)).toMatchObject([{ users: ['default'] }])
    expect(await b.ask('PING')).toBe(NO_AUTH)
  })

  test('keeps one copy of the operator’s file before it overwrites it', async () => {
    const fleet = await RealFleet.start()
    await fleet.add('a', { acl: OPS + WIDE })
    const b = await fleet.add('b', { acl: CLOSED + NARROW })
    expect(await b.ask(AS_OPS, 'ACL SETUSER role:other &x')).toBe('OK')
    expect(readFileSync(b.aclPath, 'latin1')).toMatch(/^user default off [^]*role:other/)
    await b.restart()
    expect(await b.ask(AS_OPS, 'ACL SETUSER role:other &y')).toBe('OK')
    expect(backupsOf(b)).toEqual([CLOSED + NARROW])
    expect(await b.ask('PING')).toBe(NO_AUTH)
  })
})

test('ACL SETUSER still rotates the password of default everywhere, also at a gateway that is down', async () => {
  const fleet = await RealFleet.start()
  const conf = 'requirepass old\n'
  const [a, b] = [await fleet.add('a', { conf }), await fleet.add('b', { conf })]
  await b.stop()
  expect(await a.ask('AUTH old', 'ACL SETUSER default resetpass >new')).toBe('OK')
  await b.start()
  for (const gateway of [a, b]) {
    expect(await gateway.ask('AUTH old')).toEqual(WRONG)
    expect(await gateway.ask('AUTH new')).toBe('OK')
  }
})

test('a gateway whose aclfile cannot be written stays ready', async () => {
  const fleet = await RealFleet.start()
  const a = await fleet.add('a')
  const mount = join(a.folder, 'mount')
  mkdirSync(mount)
  writeFileSync(join(mount, 'users.acl'), '')
  const b = await fleet.add('b', { directives: { aclfile: join(mount, 'users.acl') } })
  // Root can write anywhere, but not into a folder that is gone.
  rmSync(mount, { recursive: true })
  expect(await a.ask('ACL SETUSER role:member &news')).toBe('OK')
  await eventually(() => b.warnings(/cannot be written/)).not.toEqual([])
  expect(await b.problems()).toEqual([])
  expect(b.warnings(/acl-autosave no/)).toHaveLength(1)
})

variant('the first gateway shares 300 roles of 500 channels', async () => {
  const fleet = await RealFleet.start()
  const channels = Array.from({ length: 500 }, (_, at) => `&tenant:some-room:${at}`).join(' ')
  const roles = Array.from({ length: 300 }, (_, at) => `user role:r${at} off ${channels}\n`)
  await fleet.add('a', { acl: roles.join('') })
  const b = await fleet.add('b')
  expect(await b.ask('ACL USERS')).toHaveLength(301)
  await fleet.upstream.ask('FLUSHALL')
  await eventually(() =>
    fleet.upstream.ask('HEXISTS', '{respcast:default}:state', 'u:role:r99'),
  ).toBe(1)
})

test('a user that is too large to share stops the start, and is named', async () => {
  const fleet = await RealFleet.start()
  const channels = Array.from({ length: 300 }, (_, at) => `&${'x'.repeat(1_000)}${at}`)
  const acl = `user role:huge off ${channels.join(' ')}\n`
  await expect(fleet.add('a', { acl, isUnready: true })).rejects.toThrow(/'role:huge'.*262144/)
})

import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { ask } from '../../../support/wire/ask.ts'
import { folderWith } from '../../../support/folder.ts'
import { opener } from '../../../support/wire/opened.ts'

const open = opener()

const RULES = ['+token|revoke|channel', '+TOKEN|REVOKE|SUB']
const DENIED = "User backend has no permissions to run the 'token|revoke' command"

/** A server with an ACL file, its administrator, and a connection of the user `backend`. */
async function withBackend(...rules: string[]) {
  const dir = folderWith({ 'users.acl': '' })
  const directives = { dir, aclfile: join(dir, 'users.acl') }
  const [server, admin] = await open.withTcp({ directives })
  expect(await ask(admin, 'ACL', 'SETUSER', 'backend', 'on', '>secret', ...rules)).toBe('OK')
  const backend = await open.tcp(server)
  await ask(backend, 'AUTH', 'backend', 'secret')
  return { server, directives, admin, backend }
}

describe('a rule for one target of TOKEN REVOKE', () => {
  test('allows that target and no other, as ACL DRYRUN predicts', async () => {
    const { admin, backend } = await withBackend(...RULES)
    for (const line of ['channel room:9 TTL 5', 'SUB 42']) {
      const command = ['TOKEN', 'REVOKE', ...line.split(' ')]
      expect(await ask(admin, 'ACL', 'DRYRUN', 'backend', ...command)).toBe('OK')
      expect(await ask(backend, ...command)).toBe(0)
    }
    for (const line of ['ALL', 'ALL REASON sub', 'ISSUER default', 'ROLE channel', 'KID sub']) {
      const command = ['TOKEN', 'REVOKE', ...line.split(' ')]
      expect(await ask(admin, 'ACL', 'DRYRUN', 'backend', ...command)).toBe(DENIED)
      expect(await ask(backend, ...command)).toBe(`-NOPERM ${DENIED}`)
    }
    expect(await ask(backend, 'TOKEN', 'UNREVOKE', '1')).toMatch(/^-NOPERM/)
  })

  test.each([
    ['+token|revoke', '-@all +token|revoke', 0],
    ['-token|revoke', '-@all -token|revoke', `-NOPERM ${DENIED}`],
    ['-token', '-@all -token', `-NOPERM ${DENIED}`],
    ['-@admin', '+token|revoke|sub -@admin', `-NOPERM ${DENIED}`],
  ])('is overridden by a later %s', async (rule, listed, reply) => {
    const { admin, backend } = await withBackend(...RULES, rule)
    expect(await ask(admin, 'ACL', 'LIST')).toContainEqual(expect.stringContaining(listed))
    expect(await ask(backend, 'TOKEN', 'REVOKE', 'SUB', '42')).toBe(reply)
    expect(await ask(backend, 'TOKEN', 'REVOKE', 'ALL')).toBe(reply)
  })

  test('survives ACL SAVE and ACL LOAD', async () => {
    const { admin, backend } = await withBackend('+token', '-token|revoke', ...RULES)
    const listed = await ask(admin, 'ACL', 'LIST')
    expect(listed).toContainEqual(
      expect.stringContaining('+token -token|revoke +token|revoke|channel +token|revoke|sub'),
    )
    await ask(admin, 'CONFIG', 'SET', 'acl-autosave', 'no')
    await ask(admin, 'ACL', 'SAVE')
    await ask(admin, 'ACL', 'SETUSER', 'backend', '+@all')
    expect(await ask(admin, 'ACL', 'LOAD')).toBe('OK')
    expect(await ask(admin, 'ACL', 'LIST')).toEqual(listed)
    expect(await ask(backend, 'TOKEN', 'REVOKE', 'SUB', '42')).toBe(0)
    expect(await ask(backend, 'TOKEN', 'REVOKE', 'ALL')).toBe(`-NOPERM ${DENIED}`)
  })

  test('is reported to the console by RESPCAST CHECK and RESPCAST DENIED', async () => {
    const { admin, backend } = await withBackend(...RULES, '+respcast|denied')
    const checked = await ask(admin, 'RESPCAST', 'CHECK', ...RULES)
    expect(JSON.stringify(checked)).toContain('["token|revoke|channel","token|revoke|sub"]')
    const denied = await ask(backend, 'RESPCAST', 'DENIED')
    expect(denied).toContain('token|unrevoke')
    expect(denied).not.toContain('token|revoke')
  })

  test('must name a known target', async () => {
    const { admin } = await withBackend()
    expect(await ask(admin, 'ACL', 'SETUSER', 'backend', '+token|revoke|room')).toContain(
      "The first argument of 'token|revoke' must be one of jti, sub, group,",
    )
  })
})

test('a removal with BEFORE survives a restart, and spares later tokens', async () => {
  const { server, directives, backend } = await withBackend(...RULES)
  const older = await server.mint('42', { channels: ['room:9'] })
  const cutoffMs = Date.now()
  const remove = `TOKEN REVOKE CHANNEL room:9 FOR SUB 42 BEFORE ${cutoffMs}`
  expect(await ask(backend, ...remove.split(' '))).toBe(0)
  await server.stop()

  const [restarted, client] = await open.withTcp({ directives })
  const publishWith = async (token: string): Promise<unknown> => {
    expect(await ask(client, 'AUTH', 'jwt', token)).toBe('OK')
    return ask(client, 'PUBLISH', 'room:9', 'hi')
  }
  expect(await publishWith(older)).toMatch(/^-NOPERM/)
  await expect
    .poll(async () => publishWith(await restarted.mint('42', { channels: ['room:9'] })), {
      timeout: 15_000,
    })
    .toBe(0)
})

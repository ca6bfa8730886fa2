import { describe, expect, test } from 'vitest'
import { RespReader } from '../../../../../shared/protocol/resp/reader.ts'
import { plain, type Plain } from '../../../../support/wire/ask.ts'
import { TestCore, type TestClient } from '../../../../support/core/test-core.ts'

async function fleet(client: TestClient, command: string): Promise<Plain> {
  const reader = new RespReader()
  const reply = await client.sendAndWait('RESPCAST', 'FLEET', ...command.split(' '))
  reader.push(Buffer.from(reply, 'latin1'))
  return plain(reader.next() ?? null)
}

function started() {
  const core = new TestCore()
  return { core, admin: core.connect({ protocol: 3 }) }
}

describe('RESPCAST FLEET', () => {
  test('wraps the reply of a standalone server, in the protocol of the caller', async () => {
    const { core, admin } = started()
    core.connect().send('PSUBSCRIBE', 'a*')
    const name = core.control.self.name
    expect(await fleet(admin, 'RESPCAST PATTERNS')).toEqual([
      { id: '', number: 0, name, reply: { 'a*': 1 } },
    ])
    expect(await fleet(core.connect(), 'NODE 0 respcast patterns')).toEqual([
      ['id', '', 'number', 0, 'name', name, 'reply', ['a*', 1]],
    ])
  })

  test('returns the error of a gateway as text', async () => {
    expect(await fleet(started().admin, 'RESPCAST SUBSCRIPTIONS 99')).toMatchObject([
      { error: 'ERR No such client ID' },
    ])
  })

  test.each([
    'PUBLISH a b',
    'SHUTDOWN',
    'NOSUCH',
    'RESPCAST',
    'CLIENT KILL ID 1',
    'CONFIG GET *',
    'ACL LOG RESET',
    'TOKEN EXPLAIN a.b.c',
    'TOKEN REVOKE SUB ann',
    'TOKEN REVOKE SUB ann REASON DRYRUN',
    'RESPCAST DRAIN',
    'RESPCAST FLEET INFO',
  ])('rejects %s', async (command) => {
    const { admin } = started()
    expect(await fleet(admin, command)).toMatch(/ERR RESPCAST FLEET runs only INFO/)
    expect(admin.send('TOKEN', 'REVOCATIONS')).toBe('*0\r\n')
  })

  test('previews a revocation without making it', async () => {
    const { admin } = started()
    expect(await fleet(admin, 'TOKEN REVOKE SUB ann DRYRUN')).toMatchObject([
      { reply: { sessions: 0 } },
    ])
    expect(admin.send('TOKEN', 'REVOCATIONS')).toBe('*0\r\n')
  })

  test.each([
    ['NODE 7 INFO', /No such gateway/],
    ['NODE x INFO', /No such gateway/],
    ['NODE 0', /syntax error/],
    ['RESPCAST TOP more', /wrong number of arguments for 'respcast\|top'/],
  ])('names the mistake in %s', async (command, error) => {
    expect(await fleet(started().admin, command)).toMatch(error)
  })

  test('needs the permission for the inner command, and logs a denial', async () => {
    const { core, admin } = started()
    admin.send('ACL', 'SETUSER', 'viewer', 'on', '>pw', '+respcast')
    const viewer = core.connect({ protocol: 3 })
    await viewer.sendAndWait('AUTH', 'viewer', 'pw')
    expect(await fleet(viewer, 'CLIENT LIST')).toMatch(/NOPERM .* 'client\|list'/)
    expect(await fleet(admin, 'ACL LOG')).toMatchObject([
      { reply: [{ username: 'viewer', object: 'client|list' }] },
    ])
  })
})

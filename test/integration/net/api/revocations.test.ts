import { join } from 'node:path'
import { expect, test } from 'vitest'
import { operationOf } from '../../../../shared/operations/table.ts'
import { folderWith } from '../../../support/folder.ts'
import { embedIn, hostApplication } from '../../../support/application/host-application.ts'

async function start(directives: Record<string, string> = {}) {
  const app = hostApplication()
  await embedIn(app, { directives })
  await app.listen({ port: 0, host: '127.0.0.1' })
  return app
}

async function times(count: number, call: (at: number) => Promise<unknown>): Promise<void> {
  await Promise.all(Array.from({ length: count }, (_, at) => call(at)))
}

test('revocations returns all, or pages that survive a change of the list', async () => {
  const { respcast } = await start()
  await times(300, (at) => respcast.signOut(`u${at}`))
  const { revocations, ...rest } = await respcast.revocations()
  expect([revocations.length, rest]).toEqual([300, {}])
  const first = await respcast.revocations({ count: 150 })
  await respcast.undo(first.revocations.at(-1)!.id)
  const second = await respcast.revocations({ count: 150, cursor: first.cursor })
  expect([...first.revocations, ...second.revocations]).toEqual(revocations)
  expect(second.cursor).toBeNull()
})

test.each(['rotated files', 'memory'])(
  'a search of the audit log in %s finds a lifted ban',
  async (where) => {
    const directives = {
      'token-audit-file': where === 'memory' ? '' : join(folderWith(), 'audit.log'),
      'token-audit-max': '200kb',
    }
    let app = await start(directives)
    const user = 'zoë"'
    await app.respcast.ban(user, { reason: 'spam' })
    await app.respcast.unban(user)
    await app.respcast.ban(`${user}2`)
    await times(1_100, () => app.respcast.removeMember('room', user, { reason: 'é'.repeat(100) }))
    if (where !== 'memory') {
      await app.close()
      app = await start(directives)
    }
    const { entries } = await app.respcast.audit({ user: `jwt:${user}`, count: 400 })
    expect(entries.slice(398)).toMatchObject([
      { action: 'unrevoke' },
      { action: 'revoke', reason: 'spam' },
    ])
    const ids = entries.slice(0, 398).map(({ id }) => id)
    // Each call also takes an id for the record that merges the earlier ones.
    expect(Math.max(...ids) - Math.min(...ids)).toBe(2 * 397)
    expect((await app.respcast.audit({ moderation: true })).entries).toHaveLength(3)
  },
)

test.each(['signOut', 'removeMember'] as const)(
  '%s reports a cutoff in the future, and how to undo it',
  async (name) => {
    const { respcast } = await start()
    const call = (options: object) =>
      name === 'signOut'
        ? respcast.signOut('42', options)
        : respcast.removeMember('room', '42', options)
    const beforeMs = Date.UTC(2100, 0)
    expect((await call({ beforeMs, dryRun: true })).warning).toContain(
      'new tokens until 2100-01-01',
    )
    const results = [
      [name, await call({ beforeMs })],
      ['unban', await respcast.unban('42')],
      ['unmute', await respcast.unmute('room', '42')],
      ['explain', await respcast.explain('42', 'room')],
      ['revocations', await respcast.revocations('42')],
    ] as const
    for (const [each, result] of results) {
      expect(operationOf(each).show(result, { channel: 'room' }).text).toMatch(
        /2100-01-01.*"respcast undo 1"/,
      )
    }
    await respcast.undo(1)
    expect(await call({ beforeMs: Date.now() + 2_000 })).not.toHaveProperty('warning')
    expect(await respcast.unban('42')).not.toHaveProperty('warning')
  },
)

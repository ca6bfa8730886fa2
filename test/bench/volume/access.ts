import assert from 'node:assert/strict'
import type { Bed } from './bed.ts'
import type { Row } from './measure.ts'

/** A row on a server with many revocations. It stays just below their limit. */
function row(name: string, run: (bed: Bed, size: number) => Promise<unknown>): Row {
  return {
    name,
    size: 24_000,
    unit: 'revocations',
    async prepare(bed, size) {
      await bed.sessions(10, () => ['room:7'])
      await bed.admin.repeat(size, (at) => ['TOKEN', 'REVOKE', 'SUB', `gone-${at}`])
      return () => run(bed, size)
    },
  }
}

export const ACCESS_ROWS: readonly Row[] = [
  row('signOut, removeMember, undo', async ({ backend }) => {
    await backend.removeMember('room:7', 'user-1')
    await backend.signOut('user-2')
    await backend.undo((await backend.revocations('user-2')).revocations[0].id)
  }),
  row('ban, unban, mute, unmute, closeChannel, openChannel', async ({ backend }) => {
    await backend.ban('user-1')
    await backend.unban('user-1')
    await backend.mute('room:7', 'user-2')
    await backend.unmute('room:7', 'user-2')
    await backend.closeChannel('room:7')
    await backend.openChannel('room:7')
  }),
  row('revocations', async ({ backend }, size) => {
    assert.equal((await backend.revocations()).revocations.length, size)
  }),
  row('audit, explain', async ({ backend }) => {
    await backend.audit({ count: 1_000 })
    await backend.explain({ channel: 'room:7', user: 'user-1' })
  }),
  row('console: revocations and audit', async ({ admin }) => {
    await admin.ask('TOKEN', 'REVOCATIONS')
    await admin.ask('RESPCAST', 'AUDIT', 'COUNT', '1000')
  }),
]

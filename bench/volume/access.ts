import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Bed } from './bed.ts'
import { times } from './line.ts'
import type { Row } from './measure.ts'

/** Just below a tenth of the limit. */
const SIZED = { size: 24_900, unit: 'revocations' }

const CONNECTIONS = 200

/** Concurrent revocations share their writes to the disk. */
async function revoke(bed: Bed, count: number, wordsOf: (at: number) => string): Promise<void> {
  let next = 0
  await times(CONNECTIONS, CONNECTIONS, async () => {
    const line = bed.connect()
    while (next < count) await line.ask('TOKEN', 'REVOKE', ...wordsOf(next++).split(' '))
  })
}

/** A row on a server with many revocations. */
function row(name: string, run: (bed: Bed, size: number) => Promise<unknown>): Row {
  return {
    ...SIZED,
    name,
    async prepare(bed, size) {
      await bed.sessions(10, () => ['room:7'])
      await revoke(bed, size, (at) => `SUB gone-${at}`)
      return () => run(bed, size)
    },
  }
}

export const ACCESS_ROWS: readonly Row[] = [
  row(
    'signOut, recheck, recheckChannel, removeMember, undo, ban, unban, mute, unmute, closeChannel, openChannel',
    async ({ backend }) => {
      await backend.removeMember('room:7', 'user-3')
      await backend.recheck('user-5')
      await backend.recheckChannel('room:8')
      await backend.signOut('user-4')
      for (const { id } of (await backend.revocations('user-4')).revocations) await backend.undo(id)
      await backend.ban('user-1')
      await backend.unban('user-1')
      await backend.mute('room:7', 'user-2')
      await backend.unmute('room:7', 'user-2')
      await backend.closeChannel('room:7')
      await backend.openChannel('room:7')
    },
  ),
  row('revocations', async ({ backend }, size) => {
    assert.ok((await backend.revocations({ timeoutMs: 600_000 })).revocations.length >= size)
  }),
  row('TOKEN REVOCATIONS without pages', ({ admin }) => admin.ask('TOKEN', 'REVOCATIONS')),
  row('audit, explain', async ({ backend }) => {
    await backend.audit({ count: 1_000 })
    assert.equal((await backend.audit({ user: 'gone-0' })).entries.length, 1)
    await backend.explain({ channel: 'room:7', user: 'user-1' })
  }),
  row('console: revocations and audit', async ({ admin }) => {
    for (const filter of [[], ['SEARCH', 'banned'], ['CHANNEL', 'room:7'], ['USER', 'user-1']]) {
      await admin.ask('TOKEN', 'REVOCATIONS', 'REV', 'COUNT', '200', ...filter)
    }
    await admin.ask('RESPCAST', 'AUDIT', 'COUNT', '1000')
  }),
  {
    name: 'signOut: ten for each user, with compaction',
    size: 25_000,
    unit: 'calls',
    prepare: async (bed, size) => () => revoke(bed, size, (at) => `SUB gone-${at % (size / 10)}`),
  },
  {
    ...SIZED,
    name: 'expiry of all revocations at once',
    async prepare(bed, size) {
      // These are kept for as long as older tokens may be valid.
      await revoke(bed, size, (at) => `SUB gone-${at} HARD TTL 1`)
      return async () => {
        await bed.admin.ask('CONFIG', 'SET', 'jwt-max-lifetime', '1')
        while ((await bed.backend.revocations({ count: 1 })).revocations.length > 0)
          await sleep(100)
      }
    },
  },
]

import { expect, test } from 'vitest'
import { LOSS_LINES } from '../../../server/foundation/base/log.ts'
import { Graces } from '../../../server/presence/graces.ts'
import type { LocalMember } from '../../../server/presence/store.ts'
import { recordedLog } from '../../support/core/recorded-log.ts'
import { TestCore } from '../../support/core/test-core.ts'
import { tokenFor } from '../../support/token/tokens.ts'

function rooms() {
  const core = new TestCore({ presence: [['room:*']] })
  const admin = core.connect()
  /** Joins both rooms, and disconnects. */
  const visit = async (sub: string): Promise<void> => {
    const token = tokenFor({ channels: ['*'], roles: [sub], group: sub }, { sub, jti: sub })
    const page = core.connect({ transport: 'websocket', token })
    await page.settled()
    page.send('SUBSCRIBE', 'room:1', 'room:2')
    page.client.peerClosed()
  }
  const after = (ms: number): string[] => {
    core.clock.advance(ms)
    core.turn.end()
    return [...core.presence.members.all()].map(({ room, user }) => user.slice(4) + room.slice(5))
  }
  return { core, admin, visit, after }
}

test.each([
  ['SUB a', ['b1', 'b2']],
  ['JTI a', ['b1', 'b2']],
  ['ROLE a', ['b1', 'b2']],
  ['ALL', []],
  ['CHANNEL room:1', ['a2', 'b2']],
  ['CHANNEL room:[1]', ['a2', 'b2']],
  ['CHANNEL *', []],
  ['CHANNEL room:1 FOR SUB a', ['b1', 'a2', 'b2']],
  ['CHANNEL room:* FOR ROLE b', ['a1', 'a2']],
  ['CHANNEL room:1 ONLY PUBLISH', ['a1', 'b1', 'a2', 'b2']],
])('TOKEN REVOKE %s ends the grace periods that it names', async (order, left) => {
  const { admin, visit, after } = rooms()
  for (const sub of 'ab') await visit(sub)
  expect(await admin.sendAndWait('TOKEN', 'REVOKE', ...order.split(' '), 'PERSIST')).toBe(':0\r\n')
  expect(after(500)).toEqual(left)
})

test('a period ends on time after presence-grace has been lowered', async () => {
  const { core, visit, after } = rooms()
  await visit('a')
  core.set('presence-grace', '2')
  await visit('b')
  expect(after(1_500)).toHaveLength(4)
  expect(after(500)).toEqual(['a1', 'a2'])
  expect(after(8_000)).toEqual([])
})

test('warns when the number of periods ends the oldest early', async () => {
  const { log, lines } = recordedLog()
  const core = new TestCore({}, log)
  const page = core.connect({ transport: 'websocket', token: tokenFor({ channels: ['*'] }) })
  await page.settled()
  const { identity, overlay } = page.client
  const closed = {
    identity,
    overlay,
    grant: core.tokens.grantOf(page.client)!,
    space: 'channel',
  } as const
  const ended: number[] = []
  const parts = { ...core.services, catalog: core.table.catalog }
  const graces = new Graces(parts, core.presence.members, ({ serial }) => ended.push(serial))
  const leave = (serial: number) => graces.begin({ room: 'room', serial } as LocalMember, closed)
  const warnings = () => lines.filter(({ msg }) => msg === LOSS_LINES.graces.text)
  for (let serial = 0; serial < 500_000; serial++) leave(serial)
  core.clock.advance(4_000)
  expect(warnings()).toEqual([])
  leave(500_000)
  expect(ended).toEqual([0])
  expect(warnings()).toMatchObject([{ keptSeconds: 4 }])
})

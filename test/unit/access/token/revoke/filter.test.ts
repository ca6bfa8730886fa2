import { expect, test } from 'vitest'
import { NOW } from '../../../../support/token/tokens.ts'
import { revocable } from './support.ts'

const ORDERS = [
  'SUB 42',
  'GROUP 42',
  'CHANNEL room:9 FOR SUB 42 PERSIST',
  'CHANNEL room:9 FOR ROLE 42 PERSIST',
  'CHANNEL room:[89] FOR SUB 7 PERSIST',
  'SUB room:9',
]

test.each([
  ['SUB 42', [1, 3]],
  ['USER jwt:42', [1, 2, 3, 4]],
  ['CHANNEL room:9', [3, 4, 5]],
  ['CHANNEL room:[89]', [5]],
  ['channel room:9 sub 7', [5]],
  ['SUB 42 CHANNEL room:8', []],
  ['KIND sub,GROUP', [1, 2, 6]],
  ['SEARCH jwt:42', [1, 3]],
  ['SEARCH Role:42', [4]],
  ['SEARCH #0:5', [5]],
  ['SEARCH blocked\troom:9', [3, 4]],
  ['REV COUNT 2', [6, 5]],
  [`REV CURSOR ${NOW}000-3`, [2, 1]],
  [`USER 42 COUNT 2 CURSOR ${NOW}000-1`, [2, 3]],
  [`USER 42 REV CURSOR ${NOW}000-3`, [2, 1]],
])('TOKEN REVOCATIONS %s lists the revocations %j', async (filter, ids) => {
  const { token } = revocable()
  for (const order of ORDERS) await token(`REVOKE ${order}`)
  const reply = await token(`REVOCATIONS ${filter}`)
  expect(Array.from(reply.matchAll(/\nid\r\n:(\d+)/g), ([, id]) => Number(id))).toEqual(ids)
})

test.each(['SUB', 'ROLE a', 'SUB a SUB b'])('TOKEN REVOCATIONS %s is an error', async (filter) => {
  expect(await revocable().token(`REVOCATIONS ${filter}`)).toBe(
    '-ERR TOKEN REVOCATIONS accepts SUB <sub>, USER <user> and CHANNEL <channel>, each at most once\r\n',
  )
})

test.each([
  ['COUNT', '0'],
  ['COUNT', '1001'],
  ['CURSOR', 'x'],
  ['KIND', 'sub,ban'],
  ['SEARCH', 'x'.repeat(1_025)],
])('TOKEN REVOCATIONS names a bad %s', async (option, value) => {
  expect(await revocable().token(`REVOCATIONS ${option} ${value}`)).toContain(
    `-ERR ${option} must be`,
  )
})

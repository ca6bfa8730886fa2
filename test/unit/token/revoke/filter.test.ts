import { expect, test } from 'vitest'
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

import { expect, test } from 'vitest'
import { readSearch, searchCommand } from '../../../../../web/console/model/connection-search.ts'

test('the gateways share the row limit', () => {
  expect(searchCommand('', 5_000, 1)).toEqual(['RESPCAST', 'CLIENTS', 'COUNT', '5000'])
  expect(searchCommand('', 5_000, 2).at(-1)).toBe('2500')
  expect(searchCommand('', 5_000, 1_000).at(-1)).toBe('50')
})

test('displayed IDs are searched as numbers, and addresses as text', () => {
  expect(searchCommand('ann #1:5 1:1000000 1:50000', 5_000, 1)[3]).toBe(
    `ann id=${2 ** 40 + 5} id=${2 ** 40 + 1e6} 1:50000`,
  )
})

test('a role is searched by its ACL name too', () => {
  expect(searchCommand('role:member', 5_000, 1)[3]).toBe('member')
})

test('rows name their gateway, and the total includes those that were left out', () => {
  const answer = (name: string, total: number, ...ids: number[]) => ({
    gateway: { id: name, name },
    reply: ['fields', ['id'], 'rows', ids.map((id) => [id]), 'total', total],
  })
  expect(readSearch([answer('left', 9_000, 1, 2), answer('right', 1, 3)])).toMatchObject({
    rows: [{ id: '1', gateway: 'left' }, { id: '2' }, { id: '3', gateway: 'right' }],
    total: 9_001,
  })
})

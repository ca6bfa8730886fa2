import { expect, test } from 'vitest'
import { RespReader } from '../../../../../../shared/protocol/resp/reader.ts'
import { splitRules } from '../../../../../../web/console/model/access/acl-rules.ts'
import {
  compareGrants,
  readCheck,
  rowsOf,
  rulesOfRows,
  type Grant,
} from '../../../../../../web/console/model/access/grants.ts'
import { TestCore } from '../../../../../support/core/test-core.ts'

function grantsOf(text: string): readonly Grant[] {
  const rules = splitRules(text).map((rule) => Buffer.from(rule))
  const reader = new RespReader()
  reader.push(Buffer.from(new TestCore().connect().send('RESPCAST', 'CHECK', ...rules), 'latin1'))
  return readCheck(reader.next() ?? null).grants
}

test('spelling and grouping of rules are no change', () => {
  const change = compareGrants(
    grantsOf('off -@all +subscribe +ping &a &b'),
    grantsOf('(+SUBSCRIBE &b) (&a +subscribe)'),
    true,
  )
  expect(change).toEqual({ added: [], removed: [] })
})

test('another order of the same rules may be a change', () => {
  const change = compareGrants(
    grantsOf('&a +ping -@all +publish'),
    grantsOf('&a +publish -@all +ping'),
    false,
  )
  expect(change).toEqual({ added: ['ping'], removed: ['publish on a'] })
})

test('rows come back from the server as they were typed, whatever their characters', () => {
  const rows = [
    { commands: ['publish', 'subscribe'], channels: 'user:{sub} a) é"\' x\\* no\u00a0break' },
    { commands: ['psubscribe', 'ping'], channels: '*' },
  ]
  expect(rowsOf(grantsOf(rulesOfRows(rows).join('\n')))).toEqual(rows)
})

test('rules that rows would change have no rows', () => {
  expect(rowsOf(grantsOf('&* +publish|news'))).toBeUndefined()
})

test('history and presence are one choice each', () => {
  expect(rowsOf(grantsOf('&a +subscribe +@stream +presence'))).toEqual([
    { commands: ['subscribe', '@stream', 'presence'], channels: 'a' },
  ])
})

test.each([
  '+subscribe +@stream +presence',
  '+@stream -xtrim',
  '+@stream -xread',
  '+xread',
  '+presence -presence|set',
  '+presence|count',
  '+@pubsub',
  '+@all',
])('rows keep exactly the permissions of %s', (rules) => {
  const before = grantsOf(`&a ${rules}`)
  const after = grantsOf(rulesOfRows(rowsOf(before) ?? []).join(' '))
  expect(compareGrants(before, after, false)).toEqual({ added: [], removed: [] })
})

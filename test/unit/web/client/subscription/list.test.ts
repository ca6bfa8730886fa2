import { expect, test } from 'vitest'
import { firstCopies } from '../../../../../web/client/subscription/list.ts'

function copy(channel, id, value = '') {
  const data = { event: 'moved', data: value, id }
  return { channel, data, text: () => JSON.stringify(data) }
}

test.each([
  ['a copy on another channel', copy('a', '1'), copy('b', '1'), false],
  ['a repeat on the same channel', copy('a', '1'), copy('a', '1'), true],
  ['an equal event without an id', copy('a'), copy('b'), true],
  ['an event whose id a page has used', copy('a', '1', 'forged'), copy('b', '1'), true],
])('%s', (_name, first, second, isPassed) => {
  expect([first, second].map(firstCopies())).toEqual([true, isPassed])
})

test('forgets the oldest events', () => {
  const [isFirst, large] = [firstCopies(), 'x'.repeat(1_000_000)]
  for (const id of '123456') isFirst(copy('a', id, large))
  expect(['6', '1'].map((id) => isFirst(copy('b', id, large)))).toEqual([false, true])
})

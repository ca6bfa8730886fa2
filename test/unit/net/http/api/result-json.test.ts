import { expect, test } from 'vitest'
import { ResultJson } from '../../../../../server/net/http/api/result-json.ts'
import { busyScheduler } from '../../../../support/core/scheduler.ts'

const LONG = Array.from({ length: 3_000 }, (_, at) => ({ at, text: 'é😀"\n'.repeat(20) }))

test.each<[string, Record<string, unknown>]>([
  ['no field', {}],
  ['scalars', { a: undefined, 'b"': null, c: { d: [1] } }],
  ['short lists', { a: [], b: [undefined, '', 0] }],
  ['long lists', { a: 1, b: LONG, c: LONG, d: 'x'.repeat(70_000) }],
])('encodes %s as JSON.stringify does', async (_, result) => {
  const json = await new ResultJson(busyScheduler().scheduler).encode(result)
  expect(json.toString() === JSON.stringify(result)).toBe(true)
})

test('yields within a long list, and puts spilled items first', async () => {
  const { scheduler, iterations } = busyScheduler()
  const json = new ResultJson(scheduler)
  const list = []
  for (const page of [[], LONG, [1]]) {
    list.push(...page)
    await json.spill(list)
    expect(list).toEqual([])
  }
  list.push(2)
  expect(JSON.parse((await json.encode({ list })).toString())).toEqual({ list: [...LONG, 1, 2] })
  expect(iterations()).toBeGreaterThan(LONG.length / 100)
})

test('rejects for an item that fails in a later iteration', async () => {
  const json = new ResultJson(busyScheduler().scheduler)
  await expect(json.encode({ list: [...LONG, 1n] })).rejects.toThrow('BigInt')
})

test('completes spilled results one at a time, while others pass', async () => {
  const [{ scheduler }, queue] = [busyScheduler(), {}]
  const [first, second, short] = [1, 2, 3].map(() => new ResultJson(scheduler, queue))
  const order: string[] = []
  await first.spill([1])
  const waiting = second.spill([2]).then(() => order.push('second'))
  await first.spill([...LONG])
  order.push(String(await short.encode({ list: [] })))
  first.close()
  await waiting
  expect(order).toEqual(['{"list":[]}', 'second'])
})

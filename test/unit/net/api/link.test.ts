import { expect, test } from 'vitest'
import { CallerLink } from '../../../../server/net/api/link.ts'
import { busyScheduler } from '../../../support/core/scheduler.ts'

test('runs long commands in separate iterations, and keeps the order of each link', async () => {
  const { scheduler, iterations } = busyScheduler()
  const started: string[] = []
  const caller = { send: async (request) => started.push(`${request.text(0)} ${iterations()}`) }
  const [one, other] = [1, 2].map(() => new CallerLink(caller, scheduler))
  const words = Array<string>(1_000).fill('x')
  await Promise.all([
    one.send(['a']),
    one.send(['b', ...words]),
    other.send(['c', ...words]),
    one.send(['d']),
  ])
  expect(started).toEqual(['a 0', 'b 4', 'c 5', 'd 6'])
})

test.each([
  ['TRYAGAIN unknown whether published', 16, 'TRYAGAIN not published'],
  ['NOPERM no', 40, 'NOPERM no'],
])('after %s for the start of a batch, sends %d of 40 messages', async (message, count, last) => {
  let sent = 0
  const sendAll = async (requests) => requests.map(() => (sent++, { type: 'error', message }))
  const link = new CallerLink({ sendAll }, busyScheduler().scheduler)
  const replies = await link.sendAll(Array.from({ length: 40 }, () => ['XPUBLISH', 'id', 'a', 'x']))
  expect([sent, replies[39].message]).toEqual([count, last])
})

import { expect, test } from 'vitest'
import { CallerLink } from '../../../server/api/link.ts'
import { busyScheduler } from '../../support/scheduler.ts'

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

import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { reportUnawaited } from '../../../../shared/base/unawaited.ts'

test.each([
  ['ignored', async () => {}, 'reported'],
  [
    'awaited',
    async (promise) => {
      await promise
    },
    'thrown',
  ],
  ['returned', async (promise) => promise, 'thrown'],
  ['combined', (promise) => Promise.all([promise, setImmediate()]), 'thrown'],
  ['chained', (promise) => promise.finally(() => {}), 'thrown'],
])('a failure that is %s has one outcome, whether early or late', async (_name, use, outcome) => {
  const fail = () => Promise.reject(new Error('failed'))
  for (const call of [fail, () => setImmediate().then(fail)]) {
    const seen = []
    await use(reportUnawaited(call(), () => seen.push('reported'))).catch(() => seen.push('thrown'))
    await setImmediate()
    expect(seen).toEqual([outcome])
  }
})

import { expect, test } from 'vitest'
import { MAX_AGE_MS, Pace } from '../../../../../web/client/subscription/pace.ts'
import { seededRandom } from '../../../../support/model/random.ts'

test('2,000 pages that opened together load once a minute, and evenly from the second minute', () => {
  const random = seededRandom(1)
  const perTenSeconds = Array(30).fill(0)
  for (let page = 0; page < 2000; page++) {
    const pace = new Pace(random)
    // Timers are late.
    for (let ms = 0, next; ms < 300_000; ms = next + 20 * random()) {
      next = pace.expiresMs(ms, MAX_AGE_MS)
      if (next - ms > MAX_AGE_MS + 1 || next - ms < MAX_AGE_MS / 2)
        expect.fail(`waits ${next - ms}`)
      if (next < 300_000) perTenSeconds[Math.floor(next / 10_000)]++
    }
  }
  const ratios = perTenSeconds.slice(6).map((count) => count / (2000 / 6))
  expect(Math.min(...ratios)).toBeGreaterThan(0.8)
  expect(Math.max(...ratios)).toBeLessThan(1.2)
})

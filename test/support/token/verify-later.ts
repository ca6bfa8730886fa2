import { onTestFinished, vi } from 'vitest'
import { createKeySet } from '../../../server/access/token/verify/key-set.ts'
import type { KeySet } from '../../../server/access/token/verify/key-set-types.ts'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { testIssuer } from './tokens.ts'

/** Until the end of the test, tokens of a secret are verified in the background as those of a key pair are, so that events can overtake them. */
export function verifyLater(): void {
  const keys = createKeySet(testIssuer(), { clock: systemClock, fetch, listener: {} })
  const prototype = Object.getPrototypeOf(keys) as KeySet
  const candidates = Reflect.get(prototype, 'candidates')
  const spy = vi.spyOn(prototype, 'candidates').mockImplementation(function (
    this: KeySet,
    ...args
  ) {
    return Promise.resolve(candidates.apply(this, args))
  })
  onTestFinished(() => spy.mockRestore())
}

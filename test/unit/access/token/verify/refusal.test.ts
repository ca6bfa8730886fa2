import { expect, test, vi } from 'vitest'
import { TokenFault } from '../../../../../shared/token/fault.ts'

test('Creating a token error does not modify Error.stackTraceLimit', () => {
  const original = Object.getOwnPropertyDescriptor(Error, 'stackTraceLimit') as PropertyDescriptor
  const set = vi.fn<(limit: number) => void>()
  Object.defineProperty(Error, 'stackTraceLimit', { set, configurable: true })
  const fault = new TokenFault('expired', 'detail')
  Object.defineProperty(Error, 'stackTraceLimit', original)
  expect(set).not.toHaveBeenCalled()
  expect([fault.code, fault.message]).toEqual(['expired', 'detail'])
})

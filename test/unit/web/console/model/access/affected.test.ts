import { expect, test, vi } from 'vitest'
import { impactOf } from '../../../../../../web/console/model/access/affected.ts'

test('adds up the gateways, and sends them no password', async () => {
  const askAll = vi.fn<() => Promise<unknown>>(async () =>
    [2, 3].map((closed) => ({ reply: ['kept', 1, 'closed', closed, 'unsubscribed', 0] })),
  )
  expect(await impactOf({ fleet: { askAll } }, 'job', ['on', '>word', '#ab', '&a'])).toEqual({
    kept: 2,
    closed: 5,
    unsubscribed: 0,
    sample: [],
  })
  expect(askAll).toHaveBeenCalledWith(['RESPCAST', 'IMPACT', 'job', 'reset', 'on', '&a'])
})

test('does not report 0 if it may not count them', async () => {
  const askAll = () => Promise.reject(new Error('NOPERM'))
  expect(await impactOf({ fleet: { askAll } }, 'browsers')).toBeUndefined()
})

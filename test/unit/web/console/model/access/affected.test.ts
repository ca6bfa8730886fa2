import { signal } from '@preact/signals'
import { expect, test, vi } from 'vitest'
import { impactOf } from '../../../../../../web/console/model/access/affected.ts'

test('adds up the gateways, names those without a count, and sends no password', async () => {
  const askAll = vi.fn<() => Promise<unknown>>(async () =>
    [2, 3].map((closed) => ({
      gateway: { id: `g${closed}` },
      reply: ['kept', 1, 'closed', closed, 'unsubscribed', 0],
    })),
  )
  const gateways = signal(['g2', 'g3', 'old'].map((id) => ({ id, name: id })))
  const fleet = { askAll, gateways, isOn: signal(true) }
  expect(await impactOf({ fleet }, 'job', ['on', '>word', '#ab', '&a'])).toEqual({
    kept: 2,
    closed: 5,
    unsubscribed: 0,
    missing: ['old'],
    sample: [],
  })
  expect(askAll).toHaveBeenCalledWith(['RESPCAST', 'IMPACT', 'job', 'reset', 'on', '&a'])
})

test('does not report 0 if it may not count them', async () => {
  const askAll = () => Promise.reject(new Error('NOPERM'))
  expect(await impactOf({ fleet: { askAll } }, 'browsers')).toBeUndefined()
})

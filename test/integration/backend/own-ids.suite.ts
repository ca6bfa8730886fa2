import { expect, test } from 'vitest'
import type { Backend } from '../../../server/backend/index.ts'
import { backendAt, backendDirectives } from '../../support/application/backend-library.ts'
import type { Directives } from '../../support/core/settings.ts'
import type { TestGateway } from '../../support/server.ts'

const MESSAGES = Array.from({ length: 60 }, () => ({ channel: 'a', payload: 'x' }))

const each = (send: (backend: Backend) => Promise<unknown>) => (backend: Backend) =>
  Promise.all(MESSAGES.map(() => send(backend)))

/** The ids that the application chooses, beside those that the library generates. */
export function ownIdsSuite(start: (directives: Directives) => Promise<TestGateway>): void {
  test.each([
    ['publish', each(({ publish }) => publish('a', 'x')), {}],
    ['publish without autoBatch', each(({ publish }) => publish('a', 'x')), { autoBatch: false }],
    ['emit', each(({ emit }) => emit('a', 'changed')), {}],
    ['publishBatch', ({ publishBatch }: Backend) => publishBatch(MESSAGES), {}],
  ])('an id outlasts a store full of the generated ids of %s', async (_, flood, options) => {
    const { core, httpPort } = await start({ ...backendDirectives(), 'publish-max-ids': '20' })
    const backend = backendAt(`http://127.0.0.1:${httpPort}`, options)
    const order = { channel: 'orders', payload: 'paid', id: 'order-17' }
    await backend.publishBatch([order, { channel: 'a', payload: 'x' }])
    await flood(backend)
    await backend.publish(order.channel, order.payload, { id: order.id })
    expect(core.counters.publishIdsEvicted).toBeGreaterThan(0)
    expect(core.counters).toMatchObject({ messagesPublished: 62, publishRepeats: 1 })
  })
}

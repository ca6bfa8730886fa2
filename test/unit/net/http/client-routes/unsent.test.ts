import { EventEmitter } from 'node:events'
import { expect, test } from 'vitest'
import { UnsentResponses } from '../../../../../server/net/http/client-routes/unsent.ts'
import { TestCore } from '../../../../support/core/test-core.ts'

test("beyond http-max-unsent, guests' responses are dropped first, then the oldest", async () => {
  const unsent = new UnsentResponses(new TestCore({ 'http-max-unsent': '3mb' }))
  const dropped = []
  for (const user of ['ann', 'guest1', 'guest2', 'guest3', 'bob', 'cid', 'dan']) {
    const response = Object.assign(new EventEmitter(), { destroy: () => dropped.push(user) })
    await unsent.reserve(user, response, 0, user.startsWith('guest'))
    unsent.send(response, 1_048_576)
  }
  expect(dropped).toEqual(['guest1', 'guest2', 'guest3', 'ann'])
})

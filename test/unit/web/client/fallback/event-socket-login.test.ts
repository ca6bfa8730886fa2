import { expect, test } from 'vitest'
import { FakeNetwork } from '../support/fake-network.ts'
import { record } from '../support/fake-server.ts'

// A second login would run beside the first commands, whose replies would then be out of order.
test('a token that goes by AUTH opens one stream', async () => {
  const network = new FakeNetwork()
  network.socketFault = 'refused'
  const states = record(network.client({ token: 'a.b.c', tokenInBand: true }), 'state')
  await network.pass(5)
  expect(network.attempts.filter((transport) => transport === 'sse')).toHaveLength(1)
  expect(states.filter(({ status }) => status === 'authenticating')).toHaveLength(1)
})

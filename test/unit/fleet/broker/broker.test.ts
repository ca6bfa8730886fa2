import { expect, test, vi } from 'vitest'
import { ModelGateway } from '../../../support/upstream/model-upstream.ts'
import { TestCore } from '../../../support/core/test-core.ts'

function listenTo({ registry }: TestCore): string[] {
  const events: string[] = []
  registry.listen({
    joined: ({ space, name, count }) => events.push(`joined ${space} ${name} ${count}`),
    left: ({ space, name, count }, cause) => events.push(`left ${space} ${name} ${count} ${cause}`),
  })
  return events
}

test('every listener hears each subscription begin and end once, with the cause', () => {
  const server = new TestCore()
  const listeners = [listenTo(server), listenTo(server)]
  const [ann, bob] = [server.connect({ protocol: 3 }), server.connect({ protocol: 3 })]
  ann.send('SUBSCRIBE', 'room', 'room')
  bob.send('SUBSCRIBE', 'room')
  bob.send('PSUBSCRIBE', 'r*')
  ann.send('UNSUBSCRIBE', 'room', 'other')
  ann.send('SSUBSCRIBE', 'shard')
  ann.send('RESET')
  bob.client.peerClosed()
  for (const events of listeners) {
    expect(events).toEqual([
      'joined channel room 1',
      'joined channel room 2',
      'joined pattern r* 1',
      'left channel room 1 unsubscribed',
      'joined shard shard 1',
      'left shard shard 0 unsubscribed',
      'left channel room 0 disconnected',
      'left pattern r* 0 disconnected',
    ])
  }
})

test('every local message passes deliver, with or without subscribers', async () => {
  const server = new TestCore()
  const deliver = vi.spyOn(server.broker, 'deliver')
  const client = server.connect()
  for (const words of ['PUBLISH a m', 'SPUBLISH b m', 'MULTI', 'PUBLISH c m', 'EXEC']) {
    client.send(...words.split(' '))
  }
  await server.publish('channel', Buffer.from('d'), Buffer.from('m'))
  const seen = deliver.mock.calls.map(([{ space, key }]) => `${space} ${key}`)
  expect(seen).toEqual(['channel a', 'shard b', 'channel c', 'channel d'])
})

test('a message from the upstream passes deliver once for each upstream subscription', () => {
  const gateway = new ModelGateway().pass(500)
  const client = gateway.client()
  gateway.subscribe(client, 'channel', 'news')
  gateway.subscribe(client, 'pattern', 'n*')
  gateway.settle()
  const deliver = vi.spyOn(gateway.upstream, 'deliver')
  gateway.node.publish('news', 'm')
  gateway.settle()
  expect(deliver.mock.results.map(({ value }) => value)).toEqual([1, 1])
})

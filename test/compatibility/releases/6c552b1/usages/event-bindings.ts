import assert from 'node:assert/strict'
import { connect } from 'respcast/client'
import type { EventSender, EventSubscriptionOptions, SubscriptionListOptions } from 'respcast/react'
import { publisher } from 'respcast/svelte'
import { TestServer, type EmittedEvent } from 'respcast/testing'

export const one: EventSubscriptionOptions = { codec: 'json', on: { moved: () => {} } }
export const many: SubscriptionListOptions<unknown, `board:${number}`> = { onStale: async (channel) => channel.slice(6) }
export const wave = (sender: EventSender<{ wave: { hand: string } }>): Promise<boolean> =>
  sender.emit('wave', { hand: 'left' }, { latest: true })

const server = new TestServer()
const client = connect('ws://test/ws', { token: 'any', appDefaults: true, WebSocket: server.WebSocket })
const seen: unknown[] = []
await client.subscribe('board:7', { on: { moved: (card) => seen.push(card) } }).ready
server.emit('board:7', 'moved', { id: 3 })

const senders: EventSender<{ wave: string }>[] = []
publisher(client, 'board:7').subscribe((sender) => senders.push(sender))()
assert.equal(await senders[0]?.emit('wave', 'left'), true)
const emitted: EmittedEvent[] = server.emitted
assert.deepEqual(emitted, [{ channel: 'board:7', event: 'wave', data: 'left' }])
assert.deepEqual(seen, [{ id: 3 }])
client.close()

console.log('done')

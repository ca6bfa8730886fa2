import assert from 'node:assert/strict'
import { createBackend } from 'respcast/backend'

const respcast = createBackend({ autoBatch: false, timeoutMs: 60_000 })

for (const text of ['first', 'second']) await respcast.publish('room:1', text)
const first = await respcast.read({ 'room:1': '0' }, { limit: 1 })
const second = await respcast.read(first.channels, { limit: 1 })
assert.deepEqual([first, second].map(({ messages }) => messages.map(({ payload }) => payload)), [['first'], ['second']])

const token = await respcast.token('42', { channels: ['room:1'], claims: { org: 'acme' } })
await respcast.removeMember('room:*', '42', { pattern: true })
assert.equal((await respcast.explain({ token, channel: 'room:1' })).allowed, false)
await respcast.mute('room:*', '43', { pattern: true })
await respcast.closeChannel('news:*', { pattern: true })

const page = await respcast.revocations({ count: 2 })
const rest = await respcast.revocations({ count: 2, cursor: page.cursor })
assert.deepEqual([page.revocations.length, rest.revocations.length], [2, 1])
assert.equal((await respcast.audit({ user: '42' })).entries.length, 1)
assert.equal((await respcast.audit({ moderation: true })).entries.length, 2)

// JavaScript can pass a numeric id, which the types do not offer.
assert.equal((await Reflect.apply(respcast.signOut, undefined, [44])).subject, '44')

console.log('done')

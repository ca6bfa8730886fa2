import assert from 'node:assert/strict'
import { connect, DecodeError, DeniedError, ReplyError } from 'respcast/client'
import type { From, HistoryOptions, RecordedMessage } from 'respcast/client'
import type { PresenceChange, PresenceListeners, PresenceMember } from 'respcast/client'
import type { PresenceOptions, PresenceRoom } from 'respcast/client'
import { tokenMinter, type MintRequest, type TokenGrants } from 'respcast/token'
import { WebSocket } from 'ws'

interface Channels {
  'room:*': { text: string }
  plain: number
}

interface Info {
  name: string
}

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 5))
}

const minter = tokenMinter({
  issuer: 'https://accounts.example.com',
  audience: 'chat',
  secret: process.env.RESPCAST_JWT_SECRET ?? '',
  maxTokenBytes: 4096,
  countClaimArrays: false,
})
const grants: TokenGrants = { channels: ['room:*', 'plain'], presence: ['room:*'], info: { name: 'Ann' } }
const request: MintRequest = { sub: 'ann', issuedAtMs: Date.now(), ...grants }
const token = await minter.mint(request)

const client = connect<Channels>(process.env.WS_URL ?? '', { token, WebSocket, codec: 'json', resume: true })
await client.connect()

const before: string = await client.position()
for (const text of ['a', 'b', 'c']) await client.publish('room:1', { text })
const page: HistoryOptions = { count: 2, timeoutMs: 60_000 }
const newest: RecordedMessage<{ text: string }>[] = await client.history('room:1', page)
assert.deepEqual(newest.map(({ data, sender }) => [data.text, sender]), [['c', 'jwt:ann'], ['b', 'jwt:ann']])
const older = await client.history('room:1', { before: newest.at(-1)?.position })
assert.deepEqual(older.map(({ data }) => data.text), ['a'])

const starts: [From, string][] = [['start', 'a'], [before, 'a'], [{ last: 2 }, 'b']]
for (const [from, first] of starts) {
  for await (const message of client.subscribe('room:1', { from })) {
    const position: string | undefined = message.position
    assert.deepEqual([message.data.text, typeof position], [first, 'string'])
    break
  }
}

const denial: unknown = await client.subscribe('plain', { latest: true }).ready.catch((error: unknown) => error)
assert.ok(denial instanceof DeniedError)

const changes: PresenceChange<Info>[] = []
const on: PresenceListeners<Info> = { change: (change) => void changes.push(change) }
const options: PresenceOptions<Info> = { on, signal: new AbortController().signal }
const room: PresenceRoom<Info> = client.presence<Info>('room:2', options)
await room.ready
await assert.rejects(room.setState('too early'), ReplyError)
const subscription = client.subscribe('room:2', () => {})
await subscription.ready
await room.setState('typing')
await until(() => room.members?.get('jwt:ann')?.state === 'typing')
const ann: PresenceMember<Info> | undefined = room.members?.get('jwt:ann')
assert.deepEqual([room.name, room.status, room.count, ann?.info?.name], ['room:2', 'live', 1, 'Ann'])

const counted = client.presence('room:2', { countOnly: true })
await counted.ready
assert.deepEqual([counted.count, counted.members], [1, undefined])
await counted.close()

const errors: unknown[] = []
client.on('error', (error) => void errors.push(error))
await client.call('PUBLISH', 'room:2', '{')
await until(() => errors.length > 0)
assert.ok(errors[0] instanceof DecodeError)

await subscription.unsubscribe()
await until(() => room.count === 0)
assert.deepEqual(changes.flatMap(({ left }) => left.map(({ user }) => user)), ['jwt:ann'])
await room.close()
client.close()
console.log('done')

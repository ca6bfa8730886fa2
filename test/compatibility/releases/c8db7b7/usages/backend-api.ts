import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { BackendError, createBackend } from 'respcast/backend'
import type { Backend, BackendOptions, BatchMessage, CallOptions, ConsumeOptions, Grants } from 'respcast/backend'
import type { InputOf, KeptMessage, Member, ResultOf, Snapshot } from 'respcast/backend'

const url = process.env.RESPCAST_URL ?? ''
const options: BackendOptions = { url: [url], username: 'backend', timeoutMs: 60_000, concurrency: 4, fetch }
const respcast: Backend = createBackend(options)
const limits: CallOptions = { timeoutMs: 60_000, signal: new AbortController().signal }
const failsWith = (code: string) => (error: unknown) => error instanceof BackendError && error.code === code && !error.retry

const { from, initial }: Snapshot<string[]> = await respcast.snapshot('room:1', async () => ['stored'], { timeoutMs: 60_000 })
const start: string = await respcast.position('room:1')
assert.deepEqual([from, initial], [start, ['stored']])

const { publish } = respcast
for (const _ of [1, 2]) assert.equal(await publish('room:1', 'once', { id: 'a', ...limits }), 0)
// JavaScript can pass one object, which the types do not offer.
await Reflect.apply(publish, undefined, [{ channel: 'room:1', payload: 'named' }])
const batch: BatchMessage[] = [{ channel: 'room:1', payload: Uint8Array.of(255) }, { channel: 'room:2', payload: 'other' }]
assert.deepEqual(await respcast.publishBatch(batch), [0, 0])

const page: ResultOf<'history'> = await respcast.history('room:1', { count: 2, order: 'asc' })
assert.deepEqual(page.messages.map(({ payload }: KeptMessage) => payload), ['once', 'named'])
const rest = await respcast.history('room:1', { cursor: page.cursor, order: 'asc' })
assert.deepEqual([rest.messages[0].b64payload, rest.cursor], ['/w==', null])
assert.equal((await respcast.read({ 'room:1': start, 'room:2': '0' })).messages.length, 4)
const reading: ConsumeOptions = { from: { 'room:2': '0' }, onGap: ({ channel }) => assert.fail(channel) }
for await (const { payload } of respcast.consume(['room:2'], reading)) {
  assert.equal(payload, 'other')
  break
}
assert.deepEqual((await respcast.channels('room:*')).channels.map(({ channel }) => channel).sort(), ['room:1', 'room:2'])
const members: readonly Member[] = (await respcast.members('room:1')).members
assert.deepEqual(members, [])
assert.equal((await respcast.deleteMessage('room:1', page.messages[0].position)).deleted, true)
assert.equal((await respcast.eraseHistory('room:*', { dryRun: true })).messages, 3)

const grants: Grants = { channels: ['room:1'], lifetimeSeconds: 600 }
const token = await respcast.token('42', grants)
const mayPublish = async () => (await respcast.explain({ token, channel: 'room:1', action: 'publish' })).allowed
const ban: InputOf<'ban'> = { user: 'jwt:42', seconds: 600, reason: 'spam' }
const undoFirst = async () => respcast.undo((await respcast.revocations('42')).revocations[0].id)
for (const [revoke, restore] of [
  [() => respcast.ban(ban), () => respcast.unban('42')],
  [() => respcast.mute('room:1', '42'), () => respcast.unmute('room:1', '42')],
  [() => respcast.closeChannel('room:1'), () => respcast.openChannel('room:1')],
  [() => respcast.removeMember('room:1', '42'), undoFirst],
  [() => respcast.signOut('42'), undoFirst],
]) {
  await revoke()
  assert.equal(await mayPublish(), false)
  await restore()
  assert.equal(await mayPublish(), true)
}
assert.equal((await respcast.audit({ count: 100 })).entries.at(-1)?.reason, 'spam')

await assert.rejects(respcast.history('news'), failsWith('NOHISTORY'))
await assert.rejects(respcast.ban(''), failsWith('BADREQUEST'))
await assert.rejects(createBackend({ env: {} }).publish('news', 'hello'), failsWith('CONFIG'))

const response = await fetch(`${url}/api/publish`, {
  method: 'POST',
  headers: { authorization: `Basic ${btoa('backend:backend-password')}`, 'content-type': 'application/json' },
  body: '{"channel":"news","payload":"hello"}',
})
assert.equal((await response.json()).receivers, 0)

const manifest = new URL(import.meta.resolve('respcast/package.json'))
const program = fileURLToPath(new URL(JSON.parse(readFileSync(manifest, 'utf8')).bin.respcast, manifest))
const line = 'ban 43 --for 1h --reason spam --json --port 6380 --user backend --password-file backend-password'
assert.equal(JSON.parse(execFileSync(process.execPath, [program, ...line.split(' ')], { encoding: 'utf8' })).user, 'jwt:43')

console.log('done')

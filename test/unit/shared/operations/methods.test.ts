import { expect, test } from 'vitest'
import { methodsOf } from '../../../../shared/operations/methods.ts'

async function inputOf(name, args) {
  let sent
  await methodsOf(
    async (_name, input) => (sent = input),
    () => 5,
  )[name](...args)
  return sent
}

test.each([
  ['ban', ['42', { seconds: 1, reason: undefined, timeoutMs: 9 }], { user: '42', seconds: 1 }],
  ['ban', [{ user: '42' }], { user: '42' }],
  ['ban', ['42', Object.create({ dryRun: true })], { user: '42', dryRun: true }],
  ['signOut', ['42'], { user: '42', beforeMs: 5, live: true }],
  ['removeMember', ['a', '42', { beforeMs: 6 }], { channel: 'a', user: '42', beforeMs: 6 }],
  ['channels', [], {}],
  ['read', [{ channels: '0' }], { channels: { channels: '0' } }],
  ['read', [{ channels: { a: '0' } }], { channels: { a: '0' } }],
  ['publish', ['a', Uint8Array.of(255)], { channel: 'a', b64payload: '/w==' }],
  [
    'publishBatch',
    [[{ channel: 'a', payload: Uint8Array.of(255) }]],
    { messages: [{ channel: 'a', b64payload: '/w==' }] },
  ],
])('%s(%j)', async (name, args, input) => {
  expect(await inputOf(name, args)).toStrictEqual(input)
})

test.each([
  ['ban', ['42', 3600], 'options'],
  ['ban', ['42', {}, { dryRun: true }], 'options'],
  ['ban', ['42', { user: '43' }], 'user'],
  ['eraseHistory', ['*', '42'], 'options'],
  ['eraseHistory', ['*', { sender: undefined }], 'sender'],
])('%s(%j) is rejected', async (name, args, argument) => {
  await expect(inputOf(name, args)).rejects.toMatchObject({ code: 'BADREQUEST', argument })
})

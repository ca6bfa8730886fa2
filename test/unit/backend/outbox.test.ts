import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { createOutbox, defineChannels } from '../../../server/backend/index.ts'

const channels = defineChannels({
  'ticket:{id}': { schema: z.object({ id: z.number() }) },
  'slow:{id}': { schema: z.number().refine(async (value) => value > 0) },
  'room:{id}': { events: { typing: z.string() } },
})

/** The transaction is the list of its calls. Like Knex and Prisma, `write` starts only in `then`. */
const write = (calls: unknown[], call: string) => ({
  // oxlint-disable-next-line unicorn/no-thenable
  then: (resolve) => resolve(calls.push(JSON.parse(call))),
})

const typed = createOutbox({ channels, write })
const plain = createOutbox({ write })

function warnings() {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  return warn
}

test('writes each call before it returns, so that a rollback cannot overtake it', async () => {
  const calls = []
  const { publish, emit, recheck, recheckChannel, signOut } = typed.in(calls)
  const results = [
    publish('ticket:7', { id: 7, secret: 'stripped' }),
    emit('room:1', 'typing', 'ann', { except: 'tab' }),
    recheck(42),
    recheckChannel('room:*', { pattern: true, reason: 'audit' }),
    signOut('bob', { message: 'Bye' }),
  ]
  const event = '{"event":"typing","data":"ann","socket":"tab"}'
  expect(calls).toEqual([
    { operation: 'publish', channel: 'ticket:7', payload: '{"id":7}' },
    { operation: 'publish', messages: [{ channel: 'room:1', payload: event }] },
    { operation: 'recheck', user: '42' },
    { operation: 'recheckChannel', channel: 'room:*', pattern: true, reason: 'audit' },
    { operation: 'signOut', user: 'bob', message: 'Bye' },
  ])
  expect(await Promise.all(results)).toEqual(results.map(() => undefined))
})

test('without channels, it takes text and bytes, and writes an event once for all channels', async () => {
  const calls = []
  await plain.in(calls).publish('a', 'with \0')
  await plain.in(calls).publish('a', new Uint8Array([255]))
  await plain.in(calls).emit(['b', 'a'], 'added')
  expect(calls).toMatchObject([
    { payload: 'with \0' },
    { b64payload: '/w==' },
    { messages: [{ channel: 'a' }, { channel: 'b' }] },
  ])
})

test.each([
  [typed, 'publish', ['ticket:7', { id: 'seven' }], "payload for 'ticket:{id}' is invalid"],
  [typed, 'publish', ['other', {}], 'channel "other"'],
  [typed, 'publish', ['slow:1', 1], 'has an asynchronous schema'],
  [typed, 'emit', ['room:1', 'waving'], 'undeclared event'],
  [plain, 'publish', ['a', { id: 7 }], 'payload must be a string'],
  [plain, 'publish', ['a', 'é'.repeat(500_000)], 'must be at most 1000000 bytes'],
  [plain, 'publish', ['a', '', { id: 'mine' }], 'not available in the outbox'],
  [plain, 'emit', ['a', 'added', 1, { id: 'mine' }], 'id is not an option'],
  [plain, 'recheck', [undefined], 'user is required'],
  [plain, 'recheck', ['two words'], 'without whitespace'],
  [plain, 'recheck', ['bob', { beforeMs: Date.now() }], 'beforeMs is not an argument'],
  [plain, 'signOut', ['bob', { dryRun: true }], 'dryRun is not an argument'],
  [plain, 'recheckChannel', ['org:1:*'], 'looks like a pattern'],
])('rejects an invalid call, and writes nothing: %#', async (outbox, name, args, message) => {
  const calls = []
  await expect(outbox.in(calls)[name](...args)).rejects.toMatchObject({
    code: 'BADREQUEST',
    message: expect.stringContaining(message),
  })
  expect(calls).toEqual([])
})

test("rejects with the database's error, and logs it if the call is not awaited", async () => {
  const [error, warn] = [new Error('schema "respcast" does not exist'), warnings()]
  const { recheck } = createOutbox({ write: () => Promise.reject(error) }).in({})
  await expect(recheck('ann')).rejects.toBe(error)
  void recheck('ann')
  await expect.poll(() => warn.mock.calls).toEqual([[expect.any(String), error]])
})

test('rejects a write that could run nothing', async () => {
  expect(() => createOutbox({})).toThrow('write is required')
  const forgetful = createOutbox({ write: () => {} }).in({})
  await expect(forgetful.recheck('ann')).rejects.toThrow('write must return the promise')
})

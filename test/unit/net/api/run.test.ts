import compilers from '@fastify/ajv-compiler'
import { describe, expect, test } from 'vitest'
import { runOperation } from '../../../../server/net/api/run.ts'
import { OPERATION_NAMES, operationOf } from '../../../../shared/operations/table.ts'

const UNUSED = { send: () => expect.unreachable('a command was sent') }

const WRONG = {
  string: [7.5, 2 ** 53, true, ['a'], {}, '\ud83d'],
  integer: ['', '1s', '1e3', 1.5, -1, 1e21, Number.NaN],
  boolean: ['', 'maybe', 2],
  array: ['a', {}],
  object: ['a', [], {}],
}

async function expectRejected(name, input, argument) {
  await expect(runOperation(name, input, UNUSED), JSON.stringify(input)).rejects.toMatchObject({
    code: 'BADREQUEST',
    retry: false,
    argument,
    message: expect.stringContaining(argument),
  })
}

describe.each(OPERATION_NAMES)('%s', (name) => {
  const { input, result, example } = operationOf(name)

  test('has valid schemas, and a valid example', () => {
    const customOptions = {
      keywords: ['x-expected', 'x-max-bytes', 'x-rejects-null'],
      allowUnionTypes: true,
      removeAdditional: false,
    }
    const compile = compilers()({}, { customOptions })
    expect(compile({ schema: input })(example)).toBe(true)
    expect(compile({ schema: result })({})).toBe(false)
  })

  test('names a wrong, missing or unknown argument, and sends nothing', async () => {
    await expectRejected(name, { ...example, dryrun: true }, 'dryrun')
    for (const argument of input.required)
      for (const none of [undefined, null])
        await expectRejected(name, { ...example, [argument]: none }, argument)
    for (const [argument, { type, minLength, 'x-max-bytes': most }] of Object.entries(
      input.properties,
    )) {
      const values = [
        ...(WRONG[type] ?? [true, 'x']),
        ...(minLength ? [''] : []),
        ...(most < 2_000 ? ['é'.repeat(most / 2 + 1)] : []),
      ]
      for (const value of values)
        await expectRejected(name, { ...example, [argument]: value }, argument)
    }
  })
})

const GOOD = { channel: 'a', payload: '' }

test.each([
  ['publish', { payload: '' }, 'channel'],
  ['publish', { channel: 'a' }, 'payload'],
  ['publish', { ...GOOD, b64payload: '' }, 'b64payload'],
  ['publish', { messages: [GOOD], id: '1' }, 'id'],
  ['publish', { messages: [GOOD, { channel: 'a' }] }, 'messages[1].payload'],
  ['publish', { messages: [GOOD, { channel: 'a', b64payload: '!' }] }, 'messages[1].b64payload'],
  ['publish', { messages: [GOOD, { ...GOOD, data: '' }] }, 'messages[1].data'],
  ['publish', { messages: Array.from({ length: 129 }, () => GOOD) }, 'messages'],
  ['read', { channels: { 'a/b': 'now' } }, 'channels.a/b'],
  ['ban', { user: '42 HARD' }, 'user'],
  ['ban', { user: '42\n' }, 'user'],
  ['ban', { user: 'jwt@a b:42' }, 'user'],
  ['ban', { user: '42', seconds: 0 }, 'seconds'],
  ['signOut', { user: '42', beforeMs: 1_796_022_000 }, 'beforeMs'],
  ['deleteMessage', { channel: 'a', position: '1798261200000' }, 'position'],
  ['explain', { channel: 'a' }, 'user'],
  ['explain', { channel: 'a', user: '42', token: 'a.b.c' }, 'token'],
])('%s rejects case %#', (name, input, argument) => expectRejected(name, input, argument))

const error = (message) => ({ type: 'error', message })
const LOST = error('TRYAGAIN unknown whether published')
const UNSENT = error('TRYAGAIN not published')

test.each([
  ['publish', GOOD, [UNSENT], 'TRYAGAIN', true],
  ['publish', GOOD, [LOST], 'UNKNOWN', false],
  ['publish', { ...GOOD, id: '1' }, [LOST], 'TRYAGAIN', true],
  ['publish', { messages: [GOOD, GOOD] }, [1, UNSENT], 'UNKNOWN', false],
  ['publish', { messages: [{ ...GOOD, id: '1' }, GOOD] }, [1, UNSENT], 'TRYAGAIN', true],
  ['ban', { user: '42' }, [['missing', ['b'], 'durable', 1]], 'NOREPLICAS', true],
  ['ban', { user: '42' }, [['missing', [], 'durable', 0]], 'MISCONF', true],
  ['ban', { user: '42', dryRun: true }, [['missing', ['b']]], 'NOREPLICAS', true],
])('%s %j after %j is %s', async (name, input, replies, code, retry) => {
  const link = { send: async () => replies.shift() }
  await expect(runOperation(name, input, link)).rejects.toMatchObject({ code, retry })
})

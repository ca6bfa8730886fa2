import { type } from 'arktype'
import * as v from 'valibot'
import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { DecodeError } from '../../../../../web/client/index.ts'
import { bulk, record, settle } from '../support/fake-server.ts'
import { online } from '../support/scenes.ts'

const PAYLOADS = ['{"text":"a"}', '{"text":7}', '{', '{"text":"b"}']

describe.each([
  ['Zod', z.object({ text: z.string() })],
  ['Valibot', v.object({ text: v.string() })],
  ['ArkType', type({ text: 'string' })],
  ['an asynchronous check', z.object({ text: z.string().refine(async () => true) })],
])('a schema of %s', (_name, schema) => {
  function expectReports(errors: unknown[]): void {
    expect(errors.every((error) => error instanceof DecodeError)).toBe(true)
    const sorted = errors.toSorted((a, b) => a.message.localeCompare(b.message))
    expect(sorted.map(({ message, issues }) => [message, issues?.length])).toEqual([
      [expect.stringMatching(/^Cannot decode message on news: SyntaxError/), undefined],
      [expect.stringMatching(/^Cannot decode message on news: text: /), 1],
    ])
  }

  test('passes valid JSON to the handler in order, and reports the rest', async () => {
    const { server, client } = await online()
    const errors = record(client, 'error')
    const seen: unknown[] = []
    client.subscribe('news', ({ data }) => void seen.push(data), { schema })
    server.socket.confirm('subscribe', 'news')
    for (const payload of PAYLOADS) server.socket.push('message', 'news', payload)
    await settle()
    expect(seen).toEqual([{ text: 'a' }, { text: 'b' }])
    expectReports(errors)
  })

  test('filters history()', async () => {
    const { server, client } = await online()
    const errors = record(client, 'error')
    const page = client.history('news', { schema })
    const entries = PAYLOADS.map(
      (text) => `*2\r\n${bulk('7-1')}*2\r\n${bulk('payload')}${bulk(text)}`,
    )
    server.socket.receive(`*4\r\n${entries.join('')}`)
    expect((await page).map(({ data }) => data)).toEqual([{ text: 'a' }, { text: 'b' }])
    expectReports(errors)
  })
})

test('a pending validation holds back later messages, events and the position', async () => {
  const { server, client } = await online()
  let release!: () => void
  const gate = new Promise<void>((resolve) => (release = resolve))
  const validate = (value: unknown) => (value === 1 ? gate.then(() => ({ value })) : { value })
  const seen: unknown[] = []
  const room = client.subscribe('a', ({ data }) => void seen.push(data), {
    from: '7-0',
    schema: { '~standard': { version: 1, validate } },
    on: { gap: () => seen.push('gap'), caughtUp: () => seen.push('caught up') },
  })
  server.socket.confirm('xsubscribe', 'a')
  server.socket.push('xmessage', 'a', '1', '7-1', '')
  server.socket.push('xmessage', 'a', '2', '7-2', '')
  server.socket.push('xgap', 'a', '7-5')
  server.socket.push('xposition', '7-6')
  await settle()
  expect([seen, room.position]).toEqual([[], '7-0'])
  release()
  await settle()
  expect([seen, room.position]).toEqual([[1, 2, 'gap', 'caught up'], '7-6'])
})

test('a value that is no schema is rejected', async () => {
  const { client } = await online()
  expect(() => client.subscribe('a', { schema: {} as never })).toThrow(/must be a Standard Schema/)
})

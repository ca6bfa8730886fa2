import { safeValidateUIMessages } from 'ai'
import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { asJson } from '../../../../server/backend/answers/application.ts'
import { checkText, checkValue } from '../../../../server/backend/answers/body-limits.ts'
import { answerRoutes } from '../../../../server/backend/answers/index.ts'
import { questionOf } from '../../../../server/backend/answers/question.ts'

const TEXT = '{"type":"text","text":"q"}'
const DEEP = '['.repeat(100_000) + ']'.repeat(100_000)
const list = (length, itemOf) => Array.from({ length }, (_, at) => itemOf(at)).join()
const message = (parts, role = 'user', id = 'm') =>
  `{"id":"${id}","role":"${role}","parts":[${parts}]}`
const chat = (messages, more = '0') => `{"id":"1","messages":[${messages}],"more":${more}}`

/** A request that gets as far as the backend ends with status 500. */
async function post(body, options = {}) {
  const functions = { user: () => 'ann', answer() {}, load() {}, save() {}, onError() {} }
  const routes = answerRoutes({ history() {}, read() {} }, { ...functions, ...options })
  const headers = { 'content-type': 'application/json' }
  const response = await routes.handler({ method: 'POST', headers, body })
  return `${response.status} ${await response.text()}`
}

test.each([
  ['many parts', /^413 .*1000 parts/, chat(message(list(10_000, () => '{"type":"text"}')))],
  ['many questions', /^413 .*1000 parts/, chat(list(1001, (at) => message(TEXT, 'user', at)))],
  ['invalid parts', /^400 .*valid text/, chat(message(list(1000, () => '{"type":"text"}')))],
  ['many values', /^413 .*250000 JSON values/, chat(message(TEXT), `[${'0,'.repeat(250_000)}0]`)],
  ['a deep field', /^400 .*256 levels/, chat(message(TEXT), DEEP)],
  ['a deep part', /^400 .*256 levels/, chat(message(`{"type":"data-x","data":${DEEP}}`))],
  ['a long id', /^400 .*8192 characters/, chat(message(TEXT, 'user', 'x'.repeat(8193)))],
  [
    'an object as an id',
    /^400 .*toolCallId/,
    chat(message('{"type":"tool-x","toolCallId":{"toString":1}}', 'assistant')),
  ],
])('rejects %s, also after a body parser', async (_, expected, text) => {
  expect(await post(text)).toMatch(expected)
  expect(await post(JSON.parse(text))).toMatch(expected)
})

test.each([
  ['256 levels', DEEP],
  ['1000 JSON values', `[${list(1001, () => 0)}]`],
  ['200 different object keys', `{${list(201, (at) => `"${at}":0`)}}`],
  ['1000 JSON values', `["\\\\",${list(100, () => '['.repeat(100) + ']'.repeat(100))}]`],
  ['8192 characters', `{"${'x'.repeat(8193)}" :0}`],
])('does not parse a text beyond %s', async (limit, text) => {
  const parse = vi.spyOn(JSON, 'parse')
  onTestFinished(() => parse.mockRestore())
  expect(await post(text, { maxBodyValues: 1000 })).toContain(limit)
  expect(parse).not.toHaveBeenCalledWith(text)
})

test('accepts any JSON with exactly the allowed number of values', async () => {
  const property = fc.property(fc.json(), (text) => {
    let values = 0
    JSON.parse(text, () => values++)
    // The padding keeps the keys within their share.
    checkText(`[${text}${',0'.repeat(values * 4)}]`, values * 5 + 1)
    checkValue([JSON.parse(text)], values + 1)
    expect(() => checkValue([JSON.parse(text)], values)).toThrow('JSON values')
  })
  await fc.assert(property, { seed: 1, numRuns: 300 })
})

test.each([
  { type: 'text', text: 'q' },
  { type: 'file', mediaType: 'image/png', url: 'data:,' },
  { type: 'data-x', data: 1 },
])("agrees with the SDK's validator about each field of a $type part", async (part) => {
  for (const name of 'id text state mediaType url filename data providerMetadata other'.split(
    ' ',
  )) {
    for (const value of [undefined, null, 1, '', 'streaming', [], { a: [] }, { a: { b: [1] } }]) {
      const messages = [JSON.parse(message(JSON.stringify({ ...part, [name]: value })))]
      const isValid = await questionOf({ id: '1', messages }).then(Boolean, () => false)
      const { success } = await safeValidateUIMessages({ messages })
      expect([name, value, isValid]).toEqual([name, value, success])
    }
  }
})

test('copies a chat as JSON does, without serializing its text', async () => {
  const anything = fc.anything({
    withBoxedValues: true,
    withDate: true,
    withMap: true,
    withNullPrototype: true,
    withSparseArray: true,
  })
  const property = fc.property(anything, (value) => {
    expect(asJson([value])).toStrictEqual(JSON.parse(JSON.stringify([value])))
  })
  await fc.assert(property, {
    seed: 1,
    numRuns: 300,
    examples: [[JSON.parse('{"__proto__":{"a":-0}}')]],
  })
  const stringify = vi.spyOn(JSON, 'stringify')
  onTestFinished(() => stringify.mockRestore())
  asJson(JSON.parse(chat(message(TEXT))))
  expect(stringify).not.toHaveBeenCalled()
})

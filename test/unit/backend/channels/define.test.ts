import { expect, test } from 'vitest'
import { templatesOf, matchChannel } from '../../../../server/backend/channels/template.ts'
import { historyRules } from '../../../../server/backend/channels/rules.ts'
import { createBackend, defineChannels, payload } from '../../../../server/backend/index.ts'

test.each([
  [{ 'a:{x}': {}, 'a:b': {} }, 'can match the same name'],
  [{ '{x}:b': {}, 'a:{y}': {} }, 'can match the same name'],
  [{ 'org:*': {} }, 'each segment'],
  [{ 'job-{id}': {} }, 'each segment'],
  [{ 'a::b': {} }, 'each segment'],
  [{ '': {} }, 'each segment'],
  [{ 'a b': {} }, 'white space'],
  [{ '{a}:{a}': {} }, 'occurs twice'],
  [{ '__respcast__:{a}': {} }, 'reserved'],
  [{ a: { subscibe: () => true } }, 'subscibe is not an option'],
  [{ a: { subscribe: true } }, 'must be a function'],
  [{ a: { schema: {} } }, 'Standard Schema'],
  [{ a: { events: { moved: {} } } }, 'events.moved must be a Standard Schema'],
  [{ a: { events: ['moved'] } }, 'a schema for each name'],
  [{ a: { events: payload() } }, 'a schema for each name'],
  [{ a: { events: { gap: payload() } } }, 'cannot be named gap'],
  [{ a: { events: { moved: payload() }, schema: payload() } }, 'exclude each other'],
  [{ a: { bytes: true, schema: payload() } }, 'exclude each other'],
  [{ a: { history: 5 } }, 'history must be true'],
  [{ a: { history: { count: '5 sender yes' } } }, 'history.count must be a whole number'],
  [{ a: () => true }, 'must be an object'],
  [[], 'needs an object'],
])('rejects the definition %j', (definitions, text) => {
  expect(() => defineChannels(definitions)).toThrow(text)
})

test('a backend takes only the result of defineChannels', () => {
  expect(() => createBackend({ channels: { news: {} } })).toThrow('defineChannels()')
})

const templates = templatesOf(
  defineChannels({
    'order:{id}': { history: { count: 5, sender: true, age: undefined } },
    'order:{id}:items': { history: true },
    'order:{id}:typing': {},
    'org:{org}:{topic}': {},
    'inbox:{id}': { encoded: true },
  }),
)

test.each([
  ['order:7', { id: '7' }],
  ['order:7:items', { id: '7' }],
  ['order:*', { id: '*' }],
  ['org:ä:b', { org: 'ä', topic: 'b' }],
  ['order:a%3Ab', { id: 'a%3Ab' }],
  ['inbox:a%3Ab%20%25', { id: 'a:b %' }],
  ['inbox:a%3ab', undefined],
  ['inbox:a@b', undefined],
  ['inbox:%', undefined],
  ['order:7:8', undefined],
  ['order:', undefined],
  ['order:a b', undefined],
  ['order:\n', undefined],
  ['order:\ud800', undefined],
  [`order:${'*'.repeat(126)}`, undefined],
])('the parameters of %j are %j', (name, parameters) => {
  expect(matchChannel(templates, name)?.parameters).toEqual(parameters)
})

test('no history rule takes the channels of a longer template', () => {
  expect([...historyRules(templates).values()].map((words) => words.join(' '))).toEqual([
    'order:*:items',
    'order:*:typing count 0',
    'order:* count 5 sender yes',
  ])
})

import { expect, test } from 'vitest'
import { pagePayload, socketIdOf } from '../../../../shared/protocol/socket-proof.ts'

const proof = '1'.repeat(32)
const [own, other] = [proof, '2'.repeat(32)].map(socketIdOf)
const event = (socket: string, more = '') => `{"event":"e","data":1,"socket":"${socket}"${more}}`
const PROVEN = event(own, `,"proof":"${proof}"`)

const published = (...texts: string[]) =>
  Buffer.from(pagePayload(...texts.map((text) => Buffer.from(text)))).toString()

test.each([
  ['as it is', [PROVEN], event(own)],
  ['after a hook', [PROVEN, event(own, ',"more":1')], event(own, ',"more":1')],
])('publishes a proven event %s, without its proof', (_name, texts, expected) => {
  expect(published(...texts)).toBe(expected)
})

test.each([
  ['no proof', [event(other)]],
  ['the proof of another id', [event(other, `,"proof":"${proof}"`)]],
  ['a mark of its own', [event(other, ',"unverified":false')]],
  ['white space', [` { "socket" : "${other}", "event": "e" }\n`]],
  ['a proof in its data', [event(other, `,"data":${PROVEN}`)]],
  ['another id after a hook', [PROVEN, event(other)]],
])('marks an event with %s', (_name, texts) => {
  expect(JSON.parse(published(...texts))).toEqual({ ...JSON.parse(texts.at(-1)), unverified: true })
})

test.each([
  '',
  'text',
  event('kitchen'),
  `{"socket":"${other}"}`,
  `[${event(other)}]`,
  `${event(other)},`,
])('leaves %j alone, which no tab skips', (text) => expect(published(text)).toBe(text))

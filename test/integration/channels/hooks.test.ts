import { json } from 'node:stream/consumers'
import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { createBackend, defineChannels, payload } from '../../../server/backend/index.ts'
import { BACKEND_ENV, listening } from '../../support/application/backend-library.ts'
import { printedLines, startApplication } from '../../support/application/declared.ts'
import { freePort } from '../../support/network/free-port.ts'
import { connectRaw, connectWebSocket } from '../../support/wire/resp-client.ts'

const declare = (schema) => defineChannels({ 'room:{id}': { schema, history: true } })
const backendOf = (channels) => createBackend({ channels, env: BACKEND_ENV })

/** An endpoint without the library. */
const plain = (decide) => async (request, response) =>
  response.end(JSON.stringify(decide(await json(request)) ?? {}))

const lineTo = async (endpoint, pattern = 'room:*') => ({
  'publish-hook': `${pattern} ${await listening(endpoint)}`,
  'publish-hook-secret': BACKEND_ENV.RESPCAST_HOOK_SECRET,
})

async function start(channels, directives) {
  const application = await startApplication(channels, { directives })
  const token = await application.respcast.token('ann', { channels: ['*'] })
  const post = async (channel, body, more) => {
    const headers = { authorization: `Bearer ${token}`, ...more }
    const url = `${application.origin}/respcast/publish${channel && `/${encodeURIComponent(channel)}`}`
    return (await fetch(url, { method: 'POST', headers, body })).text()
  }
  return { ...application, token, post }
}

test.each([
  ['onPublish', undefined, '500'],
  ['any endpoint', plain, '5'],
  ['hook() without channels', (decide) => backendOf().hook(decide), '5'],
  ['hook() with the same channels', (decide, channels) => backendOf(channels).hook(decide), '500'],
])(
  'at every entrance, a message is validated before %s, and transformed once',
  async (_name, endpointOf, given) => {
    const toCents = vi.fn<(value: number) => number>((value) => value * 100)
    const channels = declare(z.number().transform(toCents))
    const seen = []
    const decide = (message) => void seen.push(message.payload)
    const port = await freePort()
    const line = endpointOf && (await lineTo(endpointOf(decide, channels)))
    const { respcast, origin, token, post } = await start(channels, { port, ...line })
    if (!line) respcast.onPublish('room:*', decide)
    const socket = await connectWebSocket(`${origin}/respcast/ws`, { token })
    await socket.takeAccepted('jwt:ann')
    const tcp = await connectRaw(port)
    await tcp.assertReply(['AUTH', token], '+OK\r\n')
    const entrances = [
      (text) => post('room:1', text),
      (text) => post('room:1', text, { 'idempotency-key': crypto.randomUUID() }),
      (text) =>
        post('', JSON.stringify([{ channel: 'room:1', payload: text }]), {
          'content-type': 'application/json',
        }),
    ]
    for (const client of [socket, tcp]) {
      onTestFinished(() => client.destroy())
      const ask = (...command) => {
        client.command(...command)
        return client.takeLine()
      }
      await ask('MULTI')
      expect(await ask('PUBLISH', 'room:1', 'true')).toMatch(/^-/)
      expect(await ask('EXEC')).toMatch(/^-/)
      entrances.push(
        (text) => ask('PUBLISH', 'room:1', text),
        (text) => ask('SPUBLISH', 'room:1', text),
        (text) => ask('XPUBLISH', crypto.randomUUID(), 'room:1', text),
      )
    }
    for (const send of entrances) {
      expect(await send('true')).toContain('REJECTED')
      await send('5')
    }
    expect(seen).toEqual(entrances.map(() => given))
    expect(new Set(toCents.mock.calls.map(([value]) => value))).toEqual(new Set([5]))
    const { messages } = await respcast.history('room:1')
    expect(new Set(messages.map((message) => message.payload))).toEqual(new Set(['500']))
  },
)

test('XCHECK validates, and its XPUBLISH does not transform again', async () => {
  const toCents = vi.fn<(value: number) => number>((value) => value * 100)
  const endpoint = plain((message) => (message.payload === '0' ? 'malformed' : {}))
  const { respcast, origin, token } = await start(
    declare(z.number().transform(toCents)),
    await lineTo(endpoint),
  )
  const socket = await connectWebSocket(`${origin}/respcast/ws`, { token })
  onTestFinished(() => socket.destroy())
  await socket.takeAccepted('jwt:ann')
  for (const [command, reply] of [
    ['XPUBLISH a room:1 0', '-TRYAGAIN'],
    ['XPUBLISH a room:1 0', '-TRYAGAIN'],
    ['XCHECK b room:1 true', '-REJECTED'],
    ['XCHECK c room:1 5', ':1'],
    ['XPUBLISH c room:1 5', ':0'],
  ]) {
    socket.command(...command.split(' '))
    expect(await socket.takeLine()).toContain(reply)
  }
  expect(toCents.mock.calls.map(([value]) => value)).toEqual([0, 0, 5])
  expect((await respcast.history('room:1')).messages).toMatchObject([{ payload: '500' }])
})

test("an endpoint's stricter schema still applies", async () => {
  const { post } = await start(
    declare(z.any()),
    await lineTo(backendOf(declare(z.number())).hook()),
  )
  expect(await post('room:1', 'true')).toContain('REJECTED')
})

const cents = z.number().transform((value) => value * 100)

test.each([
  ['has its schema too', cents],
  ['only types it', payload()],
])("an endpoint's event is transformed once if the server %s", async (_name, schema) => {
  const [own, its] = [schema, cents].map((bid) =>
    defineChannels({ 'room:{id}': { events: { bid }, history: true } }),
  )
  const { respcast, post } = await start(own, await lineTo(backendOf(its).hook()))
  await post('room:1', '{"event":"bid","data":5}')
  const { messages } = await respcast.history('room:1')
  expect(messages.map((message) => JSON.parse(message.payload).data)).toEqual([500])
})

test("a schema's exception before an endpoint counts as user data", async () => {
  const validate = (value) => Promise.reject(new Error(value))
  const { post, warnings } = await start(declare({ '~standard': { version: 1, validate } }), {
    ...(await lineTo(plain(() => {}))),
    'hide-user-data-from-log': true,
  })
  expect(await post('room:1', '"private"')).toContain('TRYAGAIN')
  await expect.poll(() => warnings.join()).toContain('publish hook failed')
  expect(warnings.join()).not.toContain('private')
})

test('raw.hook reports once that it skips a schema', async () => {
  const printed = printedLines()
  const { post } = await start(
    declare(),
    await lineTo(backendOf(declare(z.number())).raw.hook(() => {})),
  )
  for (const name of ['room:1', 'room:2', 'room:1:other']) await post(name, 'true')
  expect(printed).toEqual([expect.stringContaining("skips the schema of 'room:{id}'")])
})

/** These tests add their hooks to a server that already listens. */
const aboutPatterns = (warnings) => warnings.filter((text) => !text.includes('added late'))

const spaces = defineChannels({ 'späce:{id}': {}, 'späce:{id}:chat': {} })

test.each([
  ['späce:{id}', ['späce:7', 'späce:{eu}'], []],
  ['späce:{id}:chat', ['späce:7:chat'], []],
  ['späce:{spaceId}', ['späce:7'], ["applies to the channels of 'späce:{id}'"]],
  ['{eu}:*', ['{eu}:7'], []],
])('the hook of %s gets %j, as a function or a line', async (pattern, names, texts) => {
  for (const isLine of [false, true]) {
    const [own, rest] = [[], []]
    const decide = ({ channel }) => void own.push(channel)
    const { respcast, post, warnings } = await start(
      spaces,
      isLine ? await lineTo(plain(decide), pattern) : {},
    )
    if (!isLine) respcast.onPublish(pattern, decide)
    for (const glob of ['späce:*', '*'])
      respcast.onPublish(glob, ({ channel }) => void rest.push(channel))
    const all = ['späce:7', 'späce:{eu}', 'späce:7:chat', 'other:7', 'other:{id}', '{eu}:7']
    for (const name of all) await post(name, '1')
    expect([own, rest]).toEqual([names, all.filter((name) => !names.includes(name))])
    expect(aboutPatterns(warnings)).toEqual(texts.map((text) => expect.stringContaining(text)))
  }
})

test.each([
  ['späce:{id}', 'never applies'],
  ['späces:{id}', "none of the declared templates: 'späce:{id}'"],
])('a further hook for %s throws, and changes nothing', async (pattern, text) => {
  const { respcast, post, warnings } = await start(spaces)
  respcast.onPublish('späce:{id}', () => ({ reject: 'first' }))
  expect(() => respcast.onPublish(pattern, () => {})).toThrow(text)
  expect(await post('späce:7', '1')).toContain('first')
  expect(aboutPatterns(warnings)).toEqual([])
})

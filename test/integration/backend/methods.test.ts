import { writeFileSync } from 'node:fs'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import type { Backend, Gap, KeptMessage } from '../../../server/backend/index.ts'
import { publishStream } from '../../../web/ai/stream/index.ts'
import {
  backendAt,
  backendDirectives,
  listening,
} from '../../support/application/backend-library.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { embedIn, hostApplication, serve } from '../../support/application/host-application.ts'
import { opener } from '../../support/wire/opened.ts'

const open = opener()

async function library(directives = {}) {
  const { url } = await open.server({ directives: { ...backendDirectives(), ...directives } })
  return { url, backend: backendAt(url) }
}

async function plugin(directives = {}) {
  const app = hostApplication()
  await embedIn(app, { directives: { ...backendDirectives(), ...directives } })
  return {
    app,
    url: `http://127.0.0.1:${(await serve(app)).port}`,
    backend: app.respcast as Backend,
  }
}

async function publishAs(url: string, token: string, body = 'x'): Promise<number> {
  const response = await fetch(`${url}/publish/room:7`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}` },
    body,
  })
  await response.text()
  return response.status
}

async function take(messages: AsyncIterable<KeptMessage>, count: number): Promise<string[]> {
  const payloads: string[] = []
  for await (const { payload } of messages) if (payloads.push(payload) === count) break
  return payloads
}

const GRANTS = { channels: ['room:7'] }

describe.each(Object.entries({ library, plugin }))('the %s', (_, start) => {
  test.each([
    ['signOut', 401, ({ signOut }: Backend) => signOut('42')],
    ['removeMember', 403, ({ removeMember }: Backend) => removeMember('room:7', '42')],
  ])(
    'within one millisecond, %s covers a token that was begun, and not the next',
    async (_name, status, remove) => {
      const { url, backend } = await start()
      const frozen = vi.spyOn(Date, 'now').mockReturnValue(Date.now())
      onTestFinished(() => frozen.mockRestore())
      for (let round = 0; round < 3; round++) {
        const stale = await backend.token('42', () => remove(backend).then(() => GRANTS))
        const fresh = await backend.token('42', GRANTS)
        expect([await publishAs(url, stale), await publishAs(url, fresh)]).toEqual([status, 200])
      }
    },
  )

  test.each(['node:http', 'Fastify'])(
    'a hook in %s checks the messages of a server',
    async (kind) => {
      const handler = (await start()).backend.hook(
        ({ payload, subject }) =>
          payload === 'rude' ? { reject: 'Be kind' } : { payload: `${subject}: ${payload}` },
        { maxBodyBytes: 1000 },
      )
      const endpoint = await (kind === 'Fastify'
        ? hostApplication().post('/', handler.fastify).listen({ host: '127.0.0.1', port: 0 })
        : listening((request, response) => handler(request, response)))
      const { url, backend } = await library({
        'publish-hook': [['room:*', endpoint]],
        'publish-hook-timeout': '30000',
      })
      const token = await backend.token('42', GRANTS)
      expect(await publishAs(url, token, 'rude')).toBe(422)
      expect(await publishAs(url, token, '\0'.repeat(60_000))).toBe(422)
      expect(await publishAs(url, token, 'hi')).toBe(200)
      expect((await backend.history('room:7')).messages).toMatchObject([{ payload: '42: hi' }])
    },
  )

  test('consume keeps the order of several channels across pages', async () => {
    const { consume, publishBatch, position } = (await start()).backend
    const from = await position('room:1')
    const sent = Array.from({ length: 240 }, (_each, at) => ({
      channel: at % 70 ? 'room:1' : 'room:2',
      payload: `${at}`,
    }))
    await publishBatch(sent.slice(0, 120))
    await publishBatch(sent.slice(120))
    expect(await take(consume(['room:1', 'room:2'], { from }), 240)).toEqual(
      sent.map(({ payload }) => payload),
    )
  })

  test('consume reports a gap, and throws without onGap or for a permanent error', async () => {
    const { consume, publish, position } = (await start({ history: 'room:* count 2' })).backend
    const from = await position('room:7')
    for (const payload of 'abcd') await publish('room:7', payload)
    await expect(take(consume('room:7', { from }), 1)).rejects.toMatchObject({ code: 'GAP' })
    const gaps: Gap[] = []
    expect(await take(consume('room:7', { from, onGap: (gap) => gaps.push(gap) }), 2)).toEqual([
      'c',
      'd',
    ])
    expect(gaps).toMatchObject([{ channel: 'room:7' }])
    await expect(take(consume('news'), 1)).rejects.toMatchObject({ code: 'NOHISTORY' })
    expect(() => consume('room:7', { from: { 7: '0' } })).toThrow('from.room:7')
  })

  test('a waiting consume ends on abort and on return', async () => {
    const { consume, position } = (await start()).backend
    const abort = new AbortController()
    const returned = consume('room:7')
    const loops = [take(consume('room:7', { signal: abort.signal }), 1), take(returned, 1)]
    await position('room:7')
    abort.abort()
    await returned.return()
    expect(await Promise.all(loops)).toEqual([[], []])
  })
})

test('consume without from keeps its start across a restart, and reports the outage', async () => {
  const directives = {
    ...backendDirectives(),
    dir: folderWith(),
    'history-save': 'yes',
    'http-port': `${await freePort()}`,
  }
  const first = await open.server({ directives })
  const { publish } = backendAt(first.url)
  await publish('room:7', 'old')
  let [hasFailed, resume] = [false, () => {}]
  const resumed = new Promise<void>((resolve) => (resume = resolve))
  let isStopped = false
  const onError = () => (hasFailed = isStopped) && resumed
  const loop = take(backendAt(first.url, { timeoutMs: 1000 }).consume('room:7', { onError }), 2)
  await expect.poll(() => [...first.core.clients.all()].some(({ blocked }) => blocked)).toBe(true)
  await first.gateway.stop()
  isStopped = true
  await expect.poll(() => hasFailed).toBe(true)
  await open.server({ directives })
  await publish('room:7', 'a')
  resume()
  await publish('room:7', 'b')
  expect(await loop).toEqual(['a', 'b'])
})

test('a hook behind a body parser says so, and the message may be retried', async () => {
  const errors: unknown[] = []
  const handler = backendAt(undefined).hook(() => {}, { onError: (error) => errors.push(error) })
  const endpoint = await listening((request, response) =>
    request.resume().once('end', () => handler(request, response)),
  )
  const { url, backend } = await library({ 'publish-hook': [['room:*', endpoint]] })
  expect(await publishAs(url, await backend.token('42', GRANTS))).toBe(503)
  await expect
    .poll(() => errors)
    .toMatchObject([{ message: expect.stringContaining('before any body parser') }])
})

test('mistakes in the setup give typed errors', async () => {
  const { url, adminPort } = await open.server({
    directives: { ...backendDirectives(), 'http-api': 'no' },
  })
  const admin = `http://127.0.0.1:${adminPort}`
  const redirect = await listening((request, response) =>
    response.writeHead(307, { location: `${admin}${request.url}` }).end(),
  )
  const backends = [
    backendAt(url),
    backendAt(admin, { password: 'wrong' }),
    backendAt(redirect),
    backendAt(admin),
  ]
  const outcomes = backends.map(({ publish }) => publish('a', 'x').catch(({ code }) => code))
  expect(await Promise.all(outcomes)).toEqual(['NOAPI', 'WRONGPASS', 'BADRESPONSE', 0])
})

test('publishStream publishes through the library, and names a missing rule', async () => {
  const { backend } = await library()
  await (
    await publishStream(backend, 'room:7', ['word'])
  ).done
  expect(JSON.stringify(await backend.history('room:7'))).toContain('word')
  await expect(publishStream(backend, 'news', [])).rejects.toMatchObject({
    code: 'ERR_STREAM_NO_HISTORY',
  })
})

test('the plugin signs with the key and settings in effect', async () => {
  const file = `${folderWith({ key: `${'k'.repeat(64)}\n\n` })}/key`
  const { url, backend } = await plugin({
    'jwt-secret-file': file,
    'jwt-algorithms': 'HS512',
    'jwt-claim': 'push',
    'jwt-max-lifetime': 300,
  })
  writeFileSync(file, 'n'.repeat(64))
  expect(await publishAs(url, await backend.token('42', GRANTS))).toBe(200)
})

test.each([
  [
    {
      'jwt-jwks-url': `http://127.0.0.1:${await freePort()}/keys`,
      'jwt-algorithms': 'ES256',
      'jwt-secret-file': '',
    },
    'jwt-secret-file',
  ],
  [{ 'jwt-claims-format': 'scope' }, 'jwt-claims-format'],
])('the plugin mints no token under %j', async (directives, hint) => {
  await expect((await plugin(directives)).backend.token('42')).rejects.toMatchObject({
    code: 'CONFIG',
    message: expect.stringContaining(hint),
  })
})

test("the plugin's consume ends with the application", async () => {
  const { app, backend } = await plugin()
  const loop = take(backend.consume('room:7', { onError: (failure) => Promise.reject(failure) }), 1)
  await backend.history('room:7')
  await app.close()
  expect(await loop).toEqual([])
})

test('consume reads 1,000 channels whose names exceed http-max-payload', async () => {
  const { consume, publish, position } = (await library()).backend
  const channels = Array.from({ length: 1000 }, (_, at) => `room:${at}`.padEnd(256, '-'))
  const from = await position('room:7')
  await publish(channels[999], 'x')
  expect(await take(consume(channels, { from }), 1)).toEqual(['x'])
})

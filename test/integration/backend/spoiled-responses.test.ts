import { expect, test } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'
import { backendUser, PASSWORD } from '../../support/programs/command-env.ts'
import { opener } from '../../support/wire/opened.ts'

const open = opener()
const page = (status) => () => new Response('<html>', { status })
const json = (value) => () => Response.json(value)
const error = { code: 'NOPERM', message: '', retry: false }

/** The call succeeds after each of these. */
const DAMAGED = {
  'half of the body': (text) => new Response(text.slice(0, text.length / 2)),
  'a broken stream': () => new Response(new ReadableStream({ pull: (body) => body.error() })),
  'no body': () => new Response(''),
  'status 204': () => new Response(null, { status: 204 }),
  null: json(null),
  'another object': json({ ok: true }),
  'a count of another type': json({ receivers: 'many' }),
  'too few results': json({ receivers: 7, results: [{ receivers: 7 }] }),
  'empty results': json({ receivers: 7, results: Array.from({ length: 32 }, () => ({})) }),
  'too few outcomes': json({ error: { ...error, receivers: [7] } }),
  ...Object.fromEntries([200, 429, 502].map((status) => [`a ${status} page`, page(status)])),
  ...Object.fromEntries(
    [203, 302, 403, 404, 413, 500].map((status) => [
      `status ${status}`,
      (text) => new Response(text, { status }),
    ]),
  ),
}

const PAYLOADS = Array.from({ length: 32 }, (_, at) => `${at + 10}`)
const CALLS = {
  single: async ({ publish }) => [await publish('single', PAYLOADS[0])],
  concurrent: ({ publish }) => Promise.all(PAYLOADS.map((each) => publish('concurrent', each))),
  batch: ({ publishBatch }) =>
    publishBatch(PAYLOADS.map((payload) => ({ channel: 'batch', payload }))),
}

async function start(more = {}) {
  const { url } = await open.server({
    directives: { 'http-api': 'yes', history: '* count 1000', user: [backendUser()], ...more },
  })
  const through = (proxy) => createBackend({ url, password: PASSWORD, fetch: proxy })
  const arrived = async (channel) =>
    (await through(fetch).history(channel, { count: 1000 })).messages
      .map(({ payload }) => payload)
      .sort()
  /** Makes each kind of call through a proxy of its own, and checks that each message arrives once. @returns The error codes. */
  const run = (newProxy) =>
    Promise.all(
      Object.entries(CALLS).map(async ([name, call]) => {
        const sent = name === 'single' ? PAYLOADS.slice(0, 1) : PAYLOADS
        const outcome = await call(through(newProxy())).catch((failure) => failure)
        expect(await arrived(name), name).toEqual(sent)
        if (outcome instanceof Error) return outcome.code
        expect(outcome, name).toEqual(sent.map(() => 0))
        return 'ok'
      }),
    )
  return { run, through, arrived }
}

/** Forwards every request, and replaces the first responses. */
function spoiling(spoil, times = 1) {
  return async (url, init) => {
    const response = await fetch(url, init)
    return times-- > 0 ? spoil(await response.text()) : response
  }
}

test.each(Object.entries(DAMAGED))('each message arrives once after %s', async (_, spoil) => {
  expect(await (await start()).run(() => spoiling(spoil))).toEqual(['ok', 'ok', 'ok'])
})

test.each([
  [302, ['BADRESPONSE', 'ok', 'BADRESPONSE']],
  [403, ['BADRESPONSE', 'ok', 'BADRESPONSE']],
  [404, ['NOAPI', 'NOAPI', 'NOAPI']],
  [413, ['BADRESPONSE', 'ok', 'ok']],
])('each message arrives once if a %i page replaces the response', async (status, codes) => {
  expect(await (await start()).run(() => spoiling(page(status), 2))).toEqual(codes)
})

const NO_IDS = { 'http-idempotency-window': '0' }

test.each([
  ['every response is spoiled', {}, Infinity],
  ['the server has no ids', NO_IDS, 1],
])('the outcome is unknown if %s', async (_, directives, times) => {
  const { run } = await start(directives)
  expect(await run(() => spoiling(page(200), times))).toEqual(Array(3).fill('UNKNOWN'))
})

test.each([{}, NO_IDS])("batches pass a proxy's size limit, with %j", async (directives) => {
  const limited = async (url, init) => (init.body?.length > 600 ? page(413)() : fetch(url, init))
  expect(await (await start(directives)).run(() => limited)).toEqual(['ok', 'ok', 'ok'])
})

test('a message that the caller repeats does not get the id of a rejected one', async () => {
  const { through, arrived } = await start()
  const { publishBatch } = through(spoiling(page(413)))
  const message = { channel: 'a', payload: 'x' }
  const messages = [message, message]
  await publishBatch(messages)
  await publishBatch(messages)
  expect(await arrived('a')).toHaveLength(4)
})

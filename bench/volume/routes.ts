// Rows whose measured process is the application.
import { createHmac } from 'node:crypto'
import { join } from 'node:path'
import { request } from './bed.ts'
import { times } from './line.ts'
import type { Row } from './measure.ts'

const HOOK_KEY = Buffer.alloc(32, 1)

/** @param prepare Builds the input, and returns the work to measure. */
function row(
  name: string,
  [size, unit]: [number, string],
  prepare: (url: string, size: number) => () => Promise<unknown>,
): Row {
  return {
    name,
    size,
    unit,
    directives: ['history answer:* count 20000 age 600 bytes 4mb'],
    async prepare(bed, scaled) {
      const url = await bed.application(join(import.meta.dirname, 'application.mjs'), {
        RESPCAST_HOOK_SECRET: `whsec_${HOOK_KEY.toString('base64')}`,
        STORED_TURNS: unit === 'turns' ? `${scaled}` : '0',
      })
      // The first request loads Node.js' fetch.
      await request(`${url}/api/chat/other/stream`, {}, [204])
      return prepare(url, scaled)
    },
  }
}

/** Posts a question, and waits until its answer is stored. @param partsOf Returns JSON, which may be too deep to stringify. */
function asking(partsOf: (size: number) => string, statuses = [200]) {
  return (url: string, size: number) => {
    const body = Buffer.from(
      `{"id":"chat","messages":[{"id":"q","role":"user","parts":[${partsOf(size)}]}]}`,
    )
    const headers = { 'content-type': 'application/json' }
    return async () => {
      await request(`${url}/api/chat`, { method: 'POST', headers, body }, statuses)
      await request(`${url}/drain`, {})
    }
  }
}

const list = (length: number, itemOf: (at: number) => string): string =>
  Array.from({ length }, (_, at) => itemOf(at)).join()
const text = (size: number): string => `{"type":"text","text":"${'x'.repeat(size)}"}`
const data = (json: string): string => `{"type":"data-x","data":${json}}`

function callHook(url: string, payload: string): Promise<string> {
  const body = JSON.stringify({ sub: 'ada', channel: 'room:7', payload })
  const time = `${Math.floor(Date.now() / 1000)}`
  const signature = createHmac('sha256', HOOK_KEY).update(`id.${time}.${body}`).digest('base64')
  const headers = {
    'webhook-id': 'id',
    'webhook-timestamp': time,
    'webhook-signature': `v1,${signature}`,
  }
  return request(`${url}/hook`, { method: 'POST', headers, body })
}

export const ROUTE_ROWS: readonly Row[] = [
  row('answerRoutes: a question', [10_000, 'bytes'], asking(text)),
  row('answerRoutes: a huge question', [3_000_000, 'bytes'], asking(text)),
  row(
    'answerRoutes: many parts',
    [100, 'parts'],
    asking((size) => list(size, () => data('0'))),
  ),
  row(
    'answerRoutes: many keys',
    [24_000, 'keys'],
    asking((size) => data(`{${list(size, (at) => `"k${at}":0`)}}`), [200, 413]),
  ),
  row(
    'answerRoutes: invalid parts',
    [1000, 'parts'],
    asking((size) => list(size, () => '{"type":"text"}'), [400, 413]),
  ),
  row(
    'answerRoutes: too many values',
    [1_000_000, 'objects'],
    asking((size) => data(`[${'{},'.repeat(size)}0]`), [413]),
  ),
  row(
    'answerRoutes: too deep',
    [100_000, 'levels'],
    asking((size) => data('['.repeat(size) + ']'.repeat(size)), [400]),
  ),
  row(
    'answerRoutes: POST to a stored chat',
    [100, 'turns'],
    asking(() => text(100)),
  ),
  row(
    'answerRoutes: GET of a stored chat',
    [100, 'turns'],
    (url) => () => request(`${url}/api/chat/chat/stream`, {}),
  ),
  row(
    'answerRoutes: DELETE',
    [100, 'turns'],
    (url) => () => request(`${url}/api/chat/chat/stream`, { method: 'DELETE' }, [204]),
  ),
  row(
    'tokenRoute',
    [100, 'requests'],
    (url, size) => () => times(size, 16, () => request(`${url}/token`, { method: 'POST' })),
  ),
  row('hook', [64_000, 'bytes'], (url, size) => () => callHook(url, 'x'.repeat(size))),
  row('hook: a wrong signature', [800_000, 'bytes'], (url, size) => () => {
    const headers = { 'webhook-id': 'id', 'webhook-timestamp': '0', 'webhook-signature': 'v1,x' }
    return request(`${url}/hook`, { method: 'POST', headers, body: '['.repeat(size) }, [401])
  }),
]

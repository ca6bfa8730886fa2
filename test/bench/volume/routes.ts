// Rows whose measured process is the application.
import { createHmac } from 'node:crypto'
import { join } from 'node:path'
import { request } from './bed.ts'
import { times } from './line.ts'
import type { Row } from './measure.ts'

const HOOK_KEY = Buffer.alloc(32, 1)

function row(
  facts: Pick<Row, 'name' | 'size' | 'unit'>,
  run: (url: string, size: number) => Promise<unknown>,
): Row {
  return {
    ...facts,
    directives: ['history answer:* count 20000 age 600 bytes 4mb'],
    async prepare(bed, size) {
      const url = await bed.application(join(import.meta.dirname, 'application.mjs'), {
        RESPCAST_HOOK_SECRET: `whsec_${HOOK_KEY.toString('base64')}`,
      })
      return () => run(url, size)
    },
  }
}

function ask(url: string, parts: readonly object[], statuses: number[]): Promise<string> {
  const body = JSON.stringify({ id: 'chat', messages: [{ id: 'q', role: 'user', parts }] })
  const headers = { 'content-type': 'application/json' }
  return request(`${url}/api/chat`, { method: 'POST', headers, body }, statuses)
}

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
  row({ name: 'answerRoutes: a question', size: 10_000, unit: 'bytes' }, (url, size) =>
    ask(url, [{ type: 'text', text: 'x'.repeat(size) }], [200, 202]),
  ),
  row({ name: 'answerRoutes: an invalid question', size: 1_000, unit: 'parts' }, (url, size) =>
    ask(
      url,
      Array.from({ length: size }, () => ({ type: 'text' })),
      [400, 413],
    ),
  ),
  row({ name: 'tokenRoute', size: 100, unit: 'requests' }, (url, size) =>
    times(size, 16, () => request(`${url}/token`, { method: 'POST' })),
  ),
  row({ name: 'hook', size: 64_000, unit: 'bytes' }, (url, size) =>
    callHook(url, 'x'.repeat(size)),
  ),
]

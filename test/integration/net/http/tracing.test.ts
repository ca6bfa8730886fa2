import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { context, propagation, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api'
import type { ReadableSpan } from '@opentelemetry/sdk-trace'
import fastify from 'fastify'
import { describe, expect, test } from 'vitest'
import { respcast as plugin } from '../../../../server/index.ts'
import { openEvents } from '../../../support/wire/event-source.ts'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { HttpClient } from '../../../support/wire/http-client.ts'
import { namedBlock } from '../../../support/manual/named-blocks.ts'
import { eventually, opener } from '../../../support/wire/opened.ts'
import { pinned } from '../../../support/programs/packaged.ts'
import { respcast, ROOT, type Outcome } from '../../../support/process.ts'
import { collectSpans } from '../../../support/trace-sdk.ts'
import { connectRaw } from '../../../support/wire/resp-client.ts'
import { argvOf, type Directives } from '../../../support/core/settings.ts'

const open = opener()

const PAGE = 'docs/operate/monitoring.md'
const TRACE_ID = '0123456789abcdef0123456789abcdef'
const CALLER_ID = '0123456789abcdef'
const traceparent = `00-${TRACE_ID}-${CALLER_ID}-01`

/** Registers the SDK for one test. @returns A function that waits for so many ended spans, and takes all that there are. */
function registerSdk(): (count: number) => Promise<ReadableSpan[]> {
  const exporter = collectSpans()
  open.onEnd(() => {
    for (const api of [trace, context, propagation]) api.disable()
  })
  return async (count) => {
    await eventually(`${count} spans`, () => exporter.getFinishedSpans().length >= count)
    return exporter.getFinishedSpans().splice(0)
  }
}

/** Starts a server under the SDK, with a client that may use channels that begin with `a`. */
async function stage(directives: Directives = { opentelemetry: 'yes' }) {
  const take = registerSdk()
  const server = await open.server({ directives })
  const token = await server.mint('42', { channels: ['a*'] })
  const http = new HttpClient(server.httpPort, { authorization: `Bearer ${token}`, traceparent })
  open.onEnd(() => http.close())
  return { take, server, token, http }
}

/** Describes each span as `parent > name`, with its error. */
function outline(spans: readonly ReadableSpan[]): string[] {
  const names = new Map(spans.map((span) => [span.spanContext().spanId, span.name]))
  names.set(CALLER_ID, 'caller')
  return spans.map(({ name, parentSpanContext, status, attributes }) => {
    const error =
      status.code === SpanStatusCode.ERROR ? `: ${String(attributes['error.type'])}` : ''
    return `${names.get(parentSpanContext?.spanId ?? '') ?? 'root'} > ${name}${error}`
  })
}

const ONE = 'POST /publish/:channel'

describe('With opentelemetry yes,', () => {
  test('each request that publishes continues the trace of its caller', async () => {
    const { take, server, http } = await stage()
    await (await open.tcp(server, 3)).subscribe('a')
    await http.post('/publish/a?secret', 'hello')
    expect(outline(await take(3))).toEqual([
      `${ONE} > login`,
      `${ONE} > publish`,
      `caller > ${ONE}`,
    ])
    await http.post('/publish/a?secret', 'hello')
    const spans = await take(2)
    expect(spans.map((span) => [span.spanContext().traceId, span.kind, span.attributes])).toEqual([
      [
        TRACE_ID,
        SpanKind.PRODUCER,
        {
          'messaging.system': 'respcast',
          'messaging.operation.type': 'send',
          'messaging.operation.name': 'publish',
          'messaging.destination.name': 'a',
          'messaging.message.body.size': 5,
          'respcast.receivers': 1,
        },
      ],
      [
        TRACE_ID,
        SpanKind.SERVER,
        {
          'http.request.method': 'POST',
          'http.route': '/publish/:channel',
          'http.response.status_code': 200,
          'client.address': '127.0.0.1',
        },
      ],
    ])
  })

  test('each message of a list has a span, with its error and a name of bounded length', async () => {
    const { take, http } = await stage()
    const list = ['a', 'b'.repeat(300)].map((channel) => ({ channel, payload: '' }))
    await http.post('/publish', JSON.stringify(list))
    const spans = await take(4)
    expect(outline(spans).slice(1, 3)).toEqual([
      'POST /publish > publish',
      'POST /publish > publish: NOPERM',
    ])
    expect(spans[2]?.attributes['messaging.destination.name']).toBe('b'.repeat(256))
  })

  test('a refused login is an error, and a malformed traceparent begins a new trace', async () => {
    const { take, http } = await stage()
    await http.post('/publish/a', '', { authorization: 'Bearer no', traceparent: 'no' })
    expect(outline(await take(2))).toEqual([`${ONE} > login: WRONGPASS`, `root > ${ONE}`])
  })

  test('the span of a request ends when its client leaves', async () => {
    const { take, server, token } = await stage()
    const client = await connectRaw(server.httpPort)
    client.send(
      `POST /publish/a HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer ${token}\r\nContent-Length: 9\r\n\r\n`,
    )
    await take(1).finally(() => client.destroy())
    expect(outline(await take(1))).toEqual([`root > ${ONE}: aborted`])
  })

  test('the span of a stream ends when it opens, and holds no token', async () => {
    const { take, server, token } = await stage({ opentelemetry: 'yes', 'ws-token-query': 'yes' })
    const source = await openEvents(server.httpPort, `/events?channel=a&token=${token}`, {
      traceparent,
    })
    open.onEnd(() => source.destroy())
    const spans = await take(3)
    expect(outline(spans)).toEqual([
      'GET /events > login',
      'GET /events > subscribe',
      'caller > GET /events',
    ])
    expect(source.isEnded).toBe(false)
    expect(JSON.stringify(spans.map(({ attributes }) => attributes))).not.toContain(token)
  })

  test.each([
    ['alone', false, ''],
    ['with an upstream that is away', true, ': ERR_NOT_PUBLISHED'],
  ])('app.respcast publishes within the span of its caller, %s', async (_how, isAway, error) => {
    const take = registerSdk()
    const app = fastify()
    open.onEnd(() => app.close())
    const upstream = isAway ? { upstream: `redis://127.0.0.1:${await freePort()}` } : {}
    await app.register(plugin, {
      directives: {
        opentelemetry: 'yes',
        port: '0',
        'http-bind': '127.0.0.1',
        dir: folderWith(),
        ...upstream,
      },
    })
    await app.listen({ port: 0, host: '127.0.0.1' })
    await trace.getTracer('shop').startActiveSpan('checkout', async (span) => {
      await Promise.allSettled([app.respcast.publish('a', ''), app.respcast.spublish('a', '')])
      span.end()
    })
    expect(outline(await take(3))).toEqual([
      `checkout > publish${error}`,
      `checkout > spublish${error}`,
      'root > checkout',
    ])
  })

  test('a server without an SDK refuses to start', async () => {
    await expect(open.server({ directives: { opentelemetry: 'yes' } })).rejects.toThrow(
      'opentelemetry: no SDK is registered',
    )
  })
})

test('By default a server makes no spans, also under an SDK', async () => {
  const { take, http } = await stage({})
  expect((await http.post('/publish/a', '')).status).toBe(200)
  expect(await take(0)).toEqual([])
})

describe(`The setup of ${PAGE}`, { tags: 'posix' }, () => {
  /** Starts the program, sends one request, and stops it before a batch is due. */
  async function serveOnce(collector: string): Promise<Outcome> {
    const cwd = folderWith({ 'tracing.mjs': namedBlock(PAGE, 'tracing.mjs') })
    symlinkSync(join(ROOT, 'node_modules'), join(cwd, 'node_modules'), 'junction')
    const port = String(await freePort())
    const directives = {
      opentelemetry: 'yes',
      dir: cwd,
      port: '0',
      'admin-port': '0',
      'http-port': port,
    }
    const env = {
      NODE_OPTIONS: '--import=./tracing.mjs',
      OTEL_SERVICE_NAME: 'push',
      OTEL_EXPORTER_OTLP_ENDPOINT: collector,
      OTEL_BSP_SCHEDULE_DELAY: '600000',
    }
    const server = respcast(open, argvOf(directives), { cwd, env })
    await server.says('ready to accept connections')
    await fetch(`http://127.0.0.1:${port}/publish/a`, { method: 'POST', headers: { traceparent } })
    server.child.kill('SIGINT')
    return server.ended
  }

  test('installs the versions that are tested', () => {
    const packages = [...namedBlock(PAGE, 'install').matchAll(/(@\S+)@\S+/g)]
    expect(packages).toHaveLength(3)
    expect(packages.map(([whole]) => whole)).toEqual(
      pinned(...packages.map(([, name = '']) => name)),
    )
  })

  test('exports by OTLP, the last spans as the server stops', async () => {
    const exported: unknown[] = []
    const collector = fastify()
    open.onEnd(() => collector.close())
    collector.post('/v1/traces', ({ body }) => {
      exported.push(body)
      return {}
    })
    expect(await serveOnce(await collector.listen({ host: '127.0.0.1', port: 0 }))).toMatchObject({
      code: 0,
    })
    const name = { key: 'service.name', value: { stringValue: 'push' } }
    const resource = { attributes: expect.arrayContaining([name]) }
    const scopeSpans = [{ scope: { name: 'respcast' }, spans: [{ name: ONE, traceId: TRACE_ID }] }]
    expect(exported).toMatchObject([{ resourceSpans: [{ resource, scopeSpans }] }])
  })

  test('stops in good order though the collector is away', async () => {
    const { code, output } = await serveOnce(`http://127.0.0.1:${await freePort()}`)
    expect(code).toBe(0)
    expect(output).toContain('failed to export remaining spans')
  })
})

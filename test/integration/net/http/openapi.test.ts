import fastifySwagger from '@fastify/swagger'
import fastify from 'fastify'
import { describe, expect, test } from 'vitest'
import { respcastPlugin } from '../../../../server/host/embedding/plugin.ts'
import { openEvents } from '../../../support/wire/event-source.ts'
import { HttpClient } from '../../../support/wire/http-client.ts'
import { opener } from '../../../support/wire/opened.ts'
import type { TestGateway } from '../../../support/server.ts'

const open = opener()

interface Operation {
  readonly responses: Readonly<
    Record<
      string,
      {
        readonly description: string
        readonly headers?: object
        readonly content?: Readonly<Record<string, { readonly schema?: object }>>
      }
    >
  >
}

interface Document {
  readonly openapi: string
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components: { readonly schemas: Readonly<Record<string, object>> }
}

async function documentOf(server: TestGateway): Promise<Document> {
  const response = await fetch(`${server.url}/openapi.json`)
  expect(response.headers.get('access-control-allow-origin')).toBe('*')
  return (await response.json()) as Document
}

/** Validates values with the schemas of a document, by the validator that Fastify has for bodies. */
async function validatorOf({
  components,
}: Document): Promise<(schema: object, value: unknown) => Promise<boolean>> {
  const toFastify = (schema: object): object =>
    JSON.parse(
      JSON.stringify(schema).replaceAll('#/components/schemas/', 'schema:'),
      (_key, value: unknown) => {
        if (typeof value !== 'object' || value === null) return value
        // The document allows the fields of later releases. This server must send only those that it names.
        if ('properties' in value) return { additionalProperties: false, ...value }
        if (!('$ref' in value)) return value
        return { $ref: `${String(value.$ref)}#` }
      },
    ) as object
  const app = fastify({
    ajv: { customOptions: { removeAdditional: false, coerceTypes: false, strict: false } },
  })
  for (const [name, schema] of Object.entries(components.schemas)) {
    app.addSchema({ $id: `schema:${name}`, ...toFastify(schema) })
  }
  const schemas: object[] = []
  open.onEnd(() => app.close())
  app.post('/:at', async (request) => {
    const { at } = request.params as { at: string }
    return { isValid: request.validateInput(request.body, schemas[Number(at)] ?? {}) }
  })
  await app.ready()
  return async (schema, value) => {
    schemas.push(toFastify(schema))
    const answer = await app.inject({
      method: 'POST',
      url: `/${schemas.length - 1}`,
      headers: { 'content-type': 'application/json' },
      payload: JSON.stringify(value),
    })
    return answer.json<{ isValid: boolean }>().isValid
  }
}

describe('The OpenAPI document', () => {
  test('names the paths of the configuration, and no others', async () => {
    const server = await open.server()
    const document = await documentOf(server)
    expect(document.openapi).toBe('3.1.0')
    expect(Object.keys(document.paths)).toEqual(['/events', '/publish/{channel}', '/publish'])
    const moved = await open.server({
      directives: { 'http-publish-path': '/api/pub', 'http-events-path': '' },
    })
    expect(Object.keys((await documentOf(moved)).paths)).toEqual(['/api/pub/{channel}', '/api/pub'])
  })

  test('suits a generated client: a server, raw bodies, and responses that may gain fields', async () => {
    const server = await open.server({
      directives: { presence: 'a', history: 'a', 'http-api': 'yes' },
    })
    const { servers, paths, components } = await documentOf(server)
    expect(servers).toEqual([{ url: '/' }])
    for (const path of ['/publish/{channel}', '/presence/{channel}']) {
      const { content } = paths[path].post.requestBody
      expect(Object.keys(content)).toEqual(['text/plain', 'application/octet-stream'])
      expect(content['text/plain'].schema.type).toBe('string')
    }
    const responses = Object.values(paths).flatMap((methods) =>
      Object.values(methods).map((each) => each.responses),
    )
    expect(responses.length).toBeGreaterThan(20)
    expect(JSON.stringify([responses, components])).not.toContain('"additionalProperties":false')
  })

  test('has each answer of requests that publish: its status, and what its JSON is', async () => {
    const server = await open.server({
      directives: { 'http-max-payload': '1kb', 'ws-allowed-origins': 'https://app.test' },
    })
    const document = await documentOf(server)
    const isValid = await validatorOf(document)
    const token = await server.mint('42', { channels: ['a'] })
    const http = new HttpClient(server.httpPort, { authorization: `Bearer ${token}` })
    open.onEnd(() => http.close())
    const cases: readonly [
      path: string,
      body: string,
      headers: Record<string, string>,
      status: number,
    ][] = [
      ['/publish/a', 'x', {}, 200],
      ['/publish/%', 'x', {}, 400],
      ['/publish/a', 'x', { authorization: 'Bearer no' }, 401],
      ['/publish/b', 'x', {}, 403],
      ['/publish/a', 'x', { origin: 'https://evil.test' }, 403],
      ['/publish/a', 'x'.repeat(1_025), {}, 413],
      ['/publish/a', 'x', { 'content-encoding': 'gzip' }, 415],
      ['/publish/a', 'x', { 'idempotency-key': 'k' }, 200],
      ['/publish/a', 'y', { 'idempotency-key': 'k' }, 422],
      ['/publish', '[{"channel":"a","payload":"x"},{"channel":"b","payload":""}]', {}, 200],
      ['/publish', '{"channel":"a","b64payload":"eA=="}', {}, 200],
      ['/publish', '[1]', {}, 400],
    ]
    for (const [path, body, headers, status] of cases) {
      const answer = await http.post(path, body, headers)
      expect([path, answer.status]).toEqual([path, status])
      const pattern = path === '/publish' ? path : '/publish/{channel}'
      const documented = document.paths[pattern]?.['post']?.responses[String(status)]
      const schema = documented?.content?.['application/json']?.schema
      expect(schema).toBeDefined()
      expect(await isValid(schema ?? {}, answer.json)).toBe(true)
    }
  })

  test('has the errors of a publish hook, and the headers of a repeated request', async () => {
    const server = await open.server()
    server.core.hooks.add('a', 'onPublish', ({ payload }) => JSON.parse(payload))
    const { paths } = await documentOf(server)
    const token = await server.mint('42', { channels: ['a'] })
    const post = (path: string, body: string) =>
      fetch(server.url + path, {
        method: 'POST',
        headers: { authorization: `Bearer ${token}`, 'idempotency-key': path },
        body,
      })
    for (const [body, status, code] of [
      ['{"reject":"no"}', 422, 'REJECTED'],
      ['invalid', 503, 'TRYAGAIN'],
    ] as const) {
      const answer = await post('/publish/a', body)
      expect([answer.status, await answer.json()]).toMatchObject([status, { error: { code } }])
      expect(paths['/publish/{channel}']?.['post']?.responses[status]?.description).toMatch(
        new RegExp(`publish hook.*${code}`),
      )
    }
    for (const [pattern, body] of [
      ['/publish/{channel}', '{}'],
      ['/publish', '[{"channel":"a","payload":"{}"}]'],
    ] as const) {
      const path = pattern.replace('{channel}', 'a')
      await post(path, body)
      const { headers } = await post(path, body)
      const documented = Object.keys(paths[pattern]?.['post']?.responses['200']?.headers ?? {})
      expect(documented.map((name) => [name, headers.get(name)])).toEqual([
        ['Respcast-Retry-Window', '300000'],
        ['Idempotent-Replayed', 'true'],
      ])
    }
  })

  test('has each answer of history requests', async () => {
    const server = await open.server({ directives: { history: 'room:*' } })
    const document = await documentOf(server)
    const isValid = await validatorOf(document)
    const token = await server.mint('42', { channels: ['room:7', 'news'] })
    await server.core.publish('channel', Buffer.from('room:7'), Buffer.from([255]))
    for (const [path, status] of [
      ['', 200],
      ['/room:7', 200],
      ['/room:7?time&strict', 200],
      ['/room:7?start=1-1&strict', 410],
      ['/room:7?count=x', 400],
      ['/room:8', 403],
      ['/news', 404],
    ] as const) {
      const headers = { authorization: `Bearer ${token}` }
      const answer = await fetch(`${server.url}/history${path}`, { headers })
      expect([path, answer.status]).toEqual([path, status])
      const operation = document.paths[path === '' ? '/history' : '/history/{channel}']?.['get']
      const schema = operation?.responses[String(status)]?.content?.['application/json']?.schema
      expect(schema).toBeDefined()
      expect(await isValid(schema ?? {}, await answer.json())).toBe(true)
    }
  })

  test('has each answer of streams, and the data of their messages', async () => {
    const server = await open.server()
    const document = await documentOf(server)
    const isValid = await validatorOf(document)
    const authorization = `Bearer ${await server.mint('42', { channels: ['a*'] })}`
    const responses = document.paths['/events']?.['get']?.responses ?? {}
    for (const [query, headers, status] of [
      ['', { authorization }, 400],
      ['channel=a', {}, 401],
      ['channel=b', { authorization }, 403],
    ] as const) {
      const source = await openEvents(server.httpPort, `/events?${query}`, headers)
      await source.ended()
      expect(source.status).toBe(status)
      const schema = responses[String(status)]?.content?.['application/json']?.schema ?? {}
      expect(await isValid(schema, JSON.parse(source.text))).toBe(true)
    }
    const source = await openEvents(server.httpPort, '/events?channel=a&pattern=a*', {
      authorization,
    })
    open.onEnd(() => source.destroy())
    await source.take(3)
    const client = await open.tcp(server)
    client.command('PUBLISH', 'a', 'text')
    client.command('PUBLISH', 'a\xff', '\xff')
    const { MessageEvent = {} } = document.components.schemas
    for (const { event, data } of await source.take(3)) {
      expect(event).toBe('message')
      expect(await isValid(MessageEvent, data)).toBe(true)
    }
  })

  test('leaves an embedding application its own document, schemas and validator', async () => {
    const { core, keepAlive } = (await open.server()).gateway
    const app = fastify()
    open.onEnd(() => app.close())
    app.addSchema({ $id: 'Error', type: 'string' })
    app.setValidatorCompiler(({ url }) => {
      throw new Error(`${url} has a schema of another dialect`)
    })
    await app.register(fastifySwagger, { openapi: { info: { title: 'Shop', version: '1' } } })
    await app.register(respcastPlugin, { core, keepAlive, starter: { isDirect: true } })
    app.get('/openapi.json', () => app.swagger())
    const document = (await app.inject('/openapi.json')).json<Document>()
    expect(document).toMatchObject({ info: { title: 'Shop' } })
    expect(Object.values(document.components.schemas)).toMatchObject([{ type: 'string' }])
  })

  test('refuses what is no message', async () => {
    const document = await documentOf(await open.server())
    const isValid = await validatorOf(document)
    const { Message = {} } = document.components.schemas
    expect(await isValid(Message, { channel: 'a', payload: 'x' })).toBe(true)
    expect(await isValid(Message, { channel: 'a', payload: 'x', b64payload: 'eA==' })).toBe(false)
    expect(await isValid(Message, { channel: 'a' })).toBe(false)
    expect(await isValid(Message, { channel: 'a', payload: 1 })).toBe(false)
  })
})

import { expect, onTestFinished, test } from 'vitest'
import { OPERATION_NAMES, operationOf } from '../../../../shared/operations/table.ts'
import { apiClient, basic } from '../../../support/wire/api-client.ts'
import { embedIn, hostApplication, serve } from '../../../support/application/host-application.ts'
import { startServer } from '../../../support/server.ts'

const USER = 'backend on >secret &* +@all'
const BACKEND = basic('backend', 'secret')
const POLL = { channels: { room: '0' }, waitMs: 60_000 }

async function start(directives = {}) {
  const server = await startServer({
    directives: { user: [USER.split(' ')], history: '*', ...directives },
  })
  onTestFinished(() => server.stop())
  return { ...server, post: apiClient(server.adminPort, BACKEND) }
}

test('the public listener and the plugin serve no operation by default', async () => {
  const app = hostApplication()
  await embedIn(app, { directives: { user: USER } })
  for (const port of [(await start()).httpPort, (await serve(app)).port])
    expect((await apiClient(port, BACKEND)('audit')).status).toBe(404)
})

test('a malformed request names its cause, and changes nothing', async () => {
  const { post } = await start()
  for (const [name, body, status, cause] of [
    ['ban', '', 400, 'user is required'],
    ['ban', 'user=42', 400, 'JSON'],
    ['ban', 'null', 400, 'must be an object'],
    ['ban', '['.repeat(30_000) + ']'.repeat(30_000), 400, 'must be an object'],
    ['ban', '{"user":"42","status":200}', 400, 'status is not an argument'],
    ['ban', '{"user":"42","__proto__":{}}', 400, '__proto__ is not an argument'],
    ['ban', Buffer.from('{"user":"Zoë"}', 'latin1'), 400, 'UTF-8'],
    ['ban', { user: 'jwt@nobody:42' }, 400, "issuer 'nobody'"],
    ['ban?dryRun=true', { user: '42' }, 400, 'query string'],
    ['constructor', {}, 404, 'unknown operation'],
  ]) {
    expect(await post(name, body)).toMatchObject({
      status,
      json: { error: { message: expect.stringContaining(cause), retry: false } },
    })
  }
  expect((await post('audit')).json).toEqual({ entries: [] })
})

test.each(['utf8', 'utf16le'])('reads a body that was saved as %s with a BOM', async (encoding) => {
  const { post } = await start()
  expect((await post('ban', Buffer.from('\ufeff{"user":"Zoë"}\r\n', encoding))).json.user).toBe(
    'jwt:Zoë',
  )
})

test('without publish ids, a first attempt works and a retry is rejected', async () => {
  const { post } = await start({ 'http-idempotency-window': '0' })
  const publish = (more) =>
    post('publish', { channel: 'a', payload: '' }, { 'idempotency-key': 'k', ...more })
  expect((await publish({})).json).toEqual({ receivers: 0 })
  expect((await publish({ 'respcast-retry-age': '0' })).json.error.code).toBe('UNKNOWN')
})

test('long polls are not evicted by new connections, and end with their own', async () => {
  const { core, adminPort, post } = await start({ 'admin-max-connections': '2' })
  const readers = Array.from({ length: 5 }, () => apiClient(adminPort, BACKEND))
  const polls = []
  for (const reader of readers) {
    polls.push(
      reader('read', POLL).then(
        ({ status }) => status,
        () => 'closed',
      ),
    )
    await expect.poll(() => core.clients.blocked.size).toBe(polls.length)
  }
  readers[0].http.close()
  await expect.poll(() => core.clients.blocked.size).toBe(4)
  await post('publish', { channel: 'room', payload: '' })
  expect(await Promise.all(polls)).toEqual(['closed', 200, 200, 200, 200])
})

test('OpenAPI has the schemas of the table', async () => {
  const { adminPort, httpPort } = await start({ 'http-api': 'yes' })
  for (const port of [adminPort, httpPort]) {
    const { paths } = (await apiClient(port).http.send('/openapi.json')).json
    expect(Object.keys(paths).filter((path) => path.startsWith('/api'))).toHaveLength(
      OPERATION_NAMES.length,
    )
    for (const name of OPERATION_NAMES) {
      const { requestBody, responses } = paths[`/api/${name}`].post
      expect(requestBody.content['application/json'].schema).toEqual(operationOf(name).input)
      expect(responses[200].content['application/json'].schema).toMatchObject(
        JSON.parse(
          JSON.stringify(operationOf(name).result).replaceAll(',"additionalProperties":false', ''),
        ),
      )
    }
  }
})

test("in the plugin, it leaves the application's routes alone, and a long poll ends with the application", async () => {
  const app = hostApplication({ forceCloseConnections: 'idle' })
  await embedIn(app, { directives: { user: USER, history: '*', 'http-api': true } })
  app.post('/api/:own', async () => 'own')
  const post = apiClient((await serve(app)).port, BACKEND)
  expect((await post('orders', {}, { 'content-type': 'application/json' })).text).toBe('own')
  expect((await post('audit')).status).toBe(200)
  const arrived = new Promise((resolve) =>
    app.server.once('request', (request) => request.once('end', resolve)),
  )
  const poll = post('read', POLL)
  await arrived
  await app.close()
  expect((await poll).json.error).toMatchObject({ retry: true })
})

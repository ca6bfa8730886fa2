import { once } from 'node:events'
import { connect } from 'node:http2'
import { expect, onTestFinished, test } from 'vitest'
import { BEARER, embedIn, hostApplication } from '../../../support/application/host-application.ts'

test.each([
  ['/history/other', 404],
  ['/events?channel=a', 400],
  ['/ws', 426],
])('over HTTP/2, %s is rejected with %i and no HTTP/1 header', async (path, status) => {
  const app = hostApplication({ http2: true } as object)
  // Node.js drops `connection` and warns only once per process, so look at the reply itself.
  const names: string[] = []
  app.addHook('onSend', async (_request, reply) => {
    names.push(...Object.keys(reply.getHeaders()))
  })
  await embedIn(app, { directives: { history: 'room:*' } })
  const session = connect(await app.listen({ port: 0, host: '127.0.0.1' }))
  onTestFinished(() => session.destroy())
  const [headers] = await once(session.request({ ':path': path, ...BEARER }).resume(), 'response')
  expect(headers[':status']).toBe(status)
  expect(names).toContain('content-type')
  expect(names.filter((name) => ['connection', 'upgrade'].includes(name))).toEqual([])
})

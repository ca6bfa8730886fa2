import { expect, test } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { compile, createApplication } from './support/application.ts'

const IMPORTS = `
  import fastify from 'fastify'
  import type { RespcastDecorator, RespcastHandle } from 'respcast'
  import { publishStream } from 'respcast/stream'
`

const DOUBLES = `
  class Double implements RespcastHandle {
    readonly #sent: unknown[] = []
    async publish(channel: string | Uint8Array) { return this.#sent.push(channel) }
    async spublish() { return 0 }
  }
  class WithPosition extends Double { async position() { return '1-1' } }
  class WithBan extends Double { async ban() { return { user: 'jwt:42', subject: '42', sessions: 0 } } }
  class WithOwnNames extends WithPosition { onPublish() {} history: string[] = [] }
  interface Spy extends RespcastHandle { calls: number }
  declare const spy: Spy
  declare const handle: RespcastHandle
  declare const mixed: RespcastHandle & Pick<RespcastDecorator, 'position'>

  fastify().decorate('respcast', new Double())
  fastify().decorate('respcast', new WithPosition())
  fastify().decorate('respcast', new WithBan())
  // Its history is not the method of that name, so it needs the narrower type.
  fastify().decorate('respcast', new WithOwnNames() as RespcastHandle)
  fastify().decorate('respcast', { publish: async () => 1, spublish: async () => 0 })
  fastify().decorate('respcast', spy)
  fastify().decorate('respcast', handle)
  fastify().decorate('respcast', mixed)
  fastify().decorate('respcast', { ...handle, onPublish: (pattern) => void pattern.length })
  // @ts-expect-error -- A double needs both publishing methods.
  fastify().decorate('respcast', { publish: handle.publish })

  // What a double may omit is not optional for the application.
  const { respcast } = fastify()
  respcast.onPublish('room:*', ({ payload }) => ({ payload: payload.trim() }))
  const position: RespcastDecorator['position'] = respcast.position
  const from: Awaited<ReturnType<typeof respcast.position>> = await position('room:1')
  const sessions: number = (await respcast.ban('42', { seconds: 1 })).sessions
  await respcast.ban({ user: '42' })
  await publishStream(respcast, 'answer:1', [from.length, sessions])
  // @ts-expect-error -- The receiver count must be awaited.
  const receivers: number = respcast.publish('news', 'hello')
  // @ts-expect-error -- The user is required.
  await respcast.ban()
`

const ROUTES = `
  import type { AnswerRoutes } from 'respcast/answers'
  import type { Backend } from 'respcast/backend'

  const answer = async () => new Response()
  const tokenRoute: Backend['tokenRoute'] = () => answer
  const routes: AnswerRoutes = {
    POST: answer, GET: answer, DELETE: answer, async drain() {},
  }
  fastify().post('/token', tokenRoute({ user: () => '42', grants: () => ({}) }).fastify)
  fastify().all('/chat*', routes.handler.fastify)
`

test.each([
  ['classes, interfaces and literals as test doubles', DOUBLES],
  ['test doubles of routes', ROUTES],
])('the built RespcastHandle supports %s', async (_what, program) => {
  const folder = folderWith({ 'usage.ts': IMPORTS + program })
  createApplication(folder)
  await expect(compile(folder, ['usage.ts'])).resolves.toBeUndefined()
})

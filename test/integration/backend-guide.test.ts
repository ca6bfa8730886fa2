import { describe, expect, test } from 'vitest'
import { blockUnder } from '../support/manual/doc-block.ts'
import { freePort } from '../support/network/free-port.ts'
import { eventually } from '../support/upstream/real-fleet.ts'
import {
  outputOf,
  PAGE,
  startProject,
  testOperations,
  testPrograms,
  type Language,
} from './backend-guide.suite.ts'
import { start } from './publishing-guide.suite.ts'

/** The blocks have no type annotations, so Node.js runs them as they are. `snippets.test.ts` checks their types. */
const node = (cwd: string, program: string) =>
  start(process.execPath, ['--env-file=backend.env', '--input-type=module'], program, {
    cwd,
    env: {},
  })

const typescript: Language = {
  start: ({ cwd, hookPort }, heading, { position = '', after = '' } = {}) =>
    node(
      cwd,
      `const user = '42', position = '${position}'
      const db = { roomsOf: () => ['room:7'], position: () => position || undefined, save: console.log }
      ${blockUnder(PAGE, 'Connect', 'ts')}
      ${blockUnder(PAGE, heading, 'ts').replace('3000', `${hookPort}`)}
      ${after}`,
    ),
  printLists: 'for (const list of [{ messages }, { members }]) console.log(JSON.stringify(list))',
}

describe(`${PAGE} in TypeScript`, () => {
  testOperations(typescript)
  testPrograms(typescript)

  test('issues a token whose messages the hook changes or rejects', async () => {
    const project = await startProject({ hookPort: await freePort() })
    const token = await outputOf(
      typescript.start(project, 'Issue tokens', { after: 'console.log(token)' }),
    )
    expect(await project.send(token)).toBe(503)

    typescript.start(project, 'Check messages from browsers')
    await eventually(() => project.send(token, 'x'.repeat(501))).toBe(422)
    expect(await project.send(token, ' hello ')).toBe(200)
    expect(await project.kept()).toEqual(['hello'])
  })

  test('issues a token and signs out in the plugin', async () => {
    const { cwd, server } = await startProject()
    server.child.kill()
    await server.ended
    const program = `import fastify from 'fastify'
      import { respcast } from 'respcast'
      const app = await fastify().register(respcast, { file: 'respcast.conf' })
      app.post('/token', (request) => app.respcast.token(request.user, { roles: ['member'] }))
      app.post('/logout', (request) => app.respcast.signOut(request.user))
      const url = await app.decorateRequest('user', '42').listen({ host: '127.0.0.1', port: 0 })
      const post = (path, options) => fetch(url + path, { method: 'POST', ...options })
      const headers = { authorization: 'Bearer ' + (await (await post('/token')).text()) }
      const send = async () => (await post('/publish/typing:42', { headers, body: 'x' })).status
      console.log(await send(), (await post('/logout')).status, await send())
      await app.close()`
    expect(await outputOf(node(cwd, program))).toBe('200 200 401')
  })
})

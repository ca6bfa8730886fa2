import { spawnSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { blockUnder } from '../support/manual/doc-block.ts'
import { namedBlock } from '../support/manual/named-blocks.ts'
import { freePort } from '../support/network/free-port.ts'
import { ROOT } from '../support/process.ts'
import { TSC } from '../support/programs/tsc.ts'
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

const node = (cwd: string, program: string) =>
  start(process.execPath, ['--env-file=realtime/backend.env', '--input-type=module'], program, {
    cwd,
    env: {},
  })

const CHANNELS = namedBlock(PAGE, 'channels.mjs')
const CONNECT = namedBlock(PAGE, 'connect')
const ROUTES = namedBlock(PAGE, 'route') + namedBlock(PAGE, 'hook')
const PUBLISH = namedBlock(PAGE, 'publish')

/** Runs code after the block that connects. Only the user 42 is a member, of the room 7. */
function startConnected(cwd: string, code: string, position = '') {
  writeFileSync(join(cwd, 'channels.mjs'), CHANNELS)
  writeFileSync(
    join(cwd, 'db.mjs'),
    `export const db = {
      isMember: (user, id) => user === '42' && id === '7',
      roomsOf: () => ['room:7'],
      position: () => '${position}' || undefined,
      save: console.log,
    }`,
  )
  return node(
    cwd,
    `import { db } from './db.mjs'
    const user = '42', position = '${position}'
    ${CONNECT}
    ${code}`,
  )
}

const javascript: Language = {
  start({ cwd }, heading, { position = '', after = '' } = {}) {
    const block = heading === 'Publish' ? PUBLISH : blockUnder(PAGE, heading, 'js')
    return startConnected(cwd, block + after, position)
  },
  printLists: 'for (const list of [{ messages }, { members }]) console.log(JSON.stringify(list))',
}

describe(`${PAGE} in JavaScript`, () => {
  testOperations(javascript)
  testPrograms(javascript)

  test('issues tokens whose messages the hook changes or rejects', async () => {
    const project = await startProject({ hookPort: await freePort() })
    const minted = await outputOf(
      javascript.start(project, 'Mint a token yourself', { after: 'console.log(token)' }),
    )
    const send = (token: string, text: string) => project.send(token, JSON.stringify({ text }))
    expect(await send(minted, 'early')).toBe(503)

    startConnected(
      project.cwd,
      `import express from 'express'
      const app = express(), userIdOf = (request) => request.query.user
      ${ROUTES}
      app.listen(${project.hookPort}, '127.0.0.1')`,
    )
    await eventually(() => send(minted, 'x'.repeat(501))).toBe(422)

    async function tokenOf(user: string): Promise<string> {
      const url = `http://127.0.0.1:${project.hookPort}/api/token?user=${user}`
      const headers = { 'content-type': 'application/json' }
      return (await fetch(url, { method: 'POST', headers, body: '{"channels":["room:7"]}' })).text()
    }
    expect(await send(await tokenOf('43'), 'no member')).toBe(403)
    expect(await send(await tokenOf('42'), 'https://example.com')).toBe(422)
    expect(await send(await tokenOf('42'), ' hello ')).toBe(200)
    expect(await project.kept()).toEqual(['{"text":"hello"}'])
  })

  // `snippets.test.ts` checks the other blocks, with a backend that has no channels.
  test('has blocks for declared channels that compile under strict', () => {
    const cwd = folderWith({
      'channels.mts': CHANNELS,
      'db.d.mts': 'export const db: { isMember(user: string, id: string): Promise<boolean> }',
      'server.mts': `${CONNECT}
        declare const app: import('express').Express
        declare function userIdOf(request: import('express').Request): string | null
        ${ROUTES.replace('({ payload })', '({ payload }: { payload: string })')}
        ${PUBLISH}`,
    })
    mkdirSync(join(cwd, 'node_modules'))
    symlinkSync(ROOT, join(cwd, 'node_modules/respcast'), 'junction')
    for (const name of ['@types', 'zod'])
      symlinkSync(join(ROOT, 'node_modules', name), join(cwd, 'node_modules', name), 'junction')
    const options = '--noEmit --strict --skipLibCheck --module nodenext --types node'.split(' ')
    const { stdout, status } = spawnSync(process.execPath, [TSC, ...options, 'server.mts'], { cwd })
    expect([stdout.toString(), status]).toEqual(['', 0])
  })

  test('issues a token and signs out in the plugin', async () => {
    const { cwd, server } = await startProject()
    server.child.kill()
    await server.ended
    const program = `import fastify from 'fastify'
      import { respcast } from 'respcast'
      process.chdir('realtime')
      const app = await fastify().register(respcast, { file: 'respcast.conf' })
      app.post('/token', (request) => app.respcast.token(request.user, { channels: ['room:7'] }))
      app.post('/logout', (request) => app.respcast.signOut(request.user))
      const url = await app.decorateRequest('user', '42').listen({ host: '127.0.0.1', port: 0 })
      const post = (path, options) => fetch(url + path, { method: 'POST', ...options })
      const headers = { authorization: 'Bearer ' + (await (await post('/token')).text()) }
      const send = async () => (await post('/publish/room:7', { headers, body: 'x' })).status
      console.log(await send(), (await post('/logout')).status, await send())
      await app.close()`
    expect(await outputOf(node(cwd, program))).toBe('200 200 401')
  })
})

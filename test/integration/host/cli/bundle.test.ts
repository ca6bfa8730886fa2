import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { opener } from '../../../support/wire/opened.ts'
import { respcast, ROOT } from '../../../support/process.ts'

const open = opener()

async function serverArguments(): Promise<{ args: string[]; http: number; admin: number }> {
  const [port, http, admin] = await Promise.all([freePort(), freePort(), freePort()])
  const ports = `--bind 127.0.0.1 --port ${port} --http-port ${http} --admin-port ${admin}`
  const args = `${ports} --requirepass secret --drain-grace-seconds 0 --drain-seconds 0`.split(' ')
  return { args, http, admin }
}

test('The entry points share their classes, and stack traces name functions', () => {
  const program = `import fastify from 'fastify'
    import { BackendError, respcast, RespcastError } from 'respcast'
    import * as backend from 'respcast/backend'
    console.log(BackendError === backend.BackendError)
    const app = fastify().register(respcast, { directives: { 'no-such-directive': 1 } })
    await app.ready().catch((error) => console.log(error instanceof RespcastError, error.stack))`
  const output = execFileSync(process.execPath, ['--input-type=module', '-e', program], {
    cwd: ROOT,
  })
  expect(output.toString()).toMatch(/^true\ntrue ConfigError.*at loadSources /s)
})

test(
  'A server starts and stops without loading rarely used packages',
  { tags: 'posix' },
  async () => {
    const cwd = folderWith({
      'list.cjs': `process.on('exit', () => require('node:fs').writeFileSync('loaded', Object.keys(require.cache).join()))`,
    })
    const { args } = await serverArguments()
    const server = respcast(open, args, { cwd, env: { NODE_OPTIONS: '--require=./list.cjs' } })
    await server.says('ready to accept connections')
    server.child.kill()
    await server.ended
    const loaded = readFileSync(join(cwd, 'loaded'), 'utf8')
    const names = ['fastify', 'ajv', 'json-schema-resolver', 'undici', 'yaml']
    expect(names.filter((name) => loaded.includes(`node_modules/${name}/`))).toEqual(['fastify'])
  },
)

test(
  'A server keeps serving and stops cleanly after its package is removed',
  { tags: 'posix' },
  async () => {
    const installed = folderWith()
    for (const part of ['package.json', 'dist/server'])
      cpSync(join(ROOT, part), join(installed, part), { recursive: true })
    symlinkSync(join(ROOT, 'node_modules'), join(installed, 'node_modules'))
    const { args, http, admin } = await serverArguments()
    const child = spawn(process.execPath, [join(installed, 'dist/server/main.js'), ...args], {
      cwd: folderWith(),
      env: { PATH: process.env['PATH'] },
    })
    const closed = once(child, 'close')
    open.onEnd(async () => {
      child.kill('SIGKILL')
      await closed
    })
    let output = ''
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
    await vi.waitFor(() => expect(output).toContain('ready to accept connections'), 20_000)

    rmSync(installed, { recursive: true })
    for (const url of [
      `http://127.0.0.1:${http}/openapi.json`,
      `http://127.0.0.1:${admin}/metrics`,
    ])
      expect((await fetch(url)).status).toBe(200)
    child.kill()
    expect(await closed).toEqual([0, null])
    expect(output).toContain('stopped')
  },
)

import { chmodSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { cloneWorkingTree, run } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'
import { runProgram } from '../../support/programs/run-program.ts'
import { GUIDE } from '../backends/guide.ts'
import { PATIENCE, startNginx, startValkey } from '../backends/stack.ts'
import { storeWithBaseImage } from './base-image.ts'

let env

const shell = (cwd, script) => run(cwd, 'bash', ['-ec', script], env, 800_000)
const docker = async (...args) => (await run(ROOT, 'docker', args, env)).stdout
const flagsOf = (variables) =>
  Object.entries(variables).flatMap((pair) => ['--env', pair.join('=')])

/** The last process in a chain of children. */
function innermost(pid) {
  const [child] = readdirSync(`/proc/${pid}/task`).flatMap(
    (task) => readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').match(/\d+/g) ?? [],
  )
  return child ? innermost(Number(child)) : pid
}

/** Runs a server, and the image's own health check. @returns A function that stops it as Docker does, and checks how it ends. */
async function serve(flags, args = []) {
  const container = runProgram('docker', ['run', ...flags, 'respcast', ...args], '', { env })
  let isOver = false
  void container.ended.then(() => (isOver = true))
  onTestFinished(async () => {
    if (!isOver) process.kill(innermost(container.child.pid), 'SIGKILL')
    await container.ended
  })
  await expect.poll(() => container.output(), PATIENCE).toContain('ready to accept')
  const { Docker } = JSON.parse(await docker('inspect', '--type', 'image', 'respcast'))
  const [, program, ...check] = Docker.config.Healthcheck.Test
  const health = () => docker('run', ...flags, '--entrypoint', program, 'respcast', ...check)
  await expect.poll(health, PATIENCE).toContain('"healthy"')

  const pid = innermost(container.child.pid)
  const proc = (file, of = pid) => readFileSync(`/proc/${of}/${file}`, 'utf8')
  expect(proc('status')).toMatch(/^Uid:(\t10001){4}$/m)
  expect(proc('maps')).toContain('libjemalloc')
  // Docker signals only the process that it has started.
  expect(proc('cmdline', /^PPid:\t(\d+)/m.exec(proc('status'))[1])).toContain('buildah')
  return async () => {
    process.kill(pid, 'SIGTERM')
    expect([await container.ended, container.output()]).toEqual([
      0,
      expect.not.stringContaining('"level":"error"'),
    ])
  }
}

/** A page with a token for `team:1`. */
async function openPage(url, api, user) {
  const token = await api.token(user, { subscribe: ['team:1'] })
  const client = connectBrowser(url.replace('http', 'ws'), { token, codec: 'text' })
  const page = { received: [], closes: [] }
  client.on('state', (state) => state.cause && page.closes.push(state.cause.name))
  onTestFinished(() => client.close())
  await client.subscribe('team:1', ({ data }) => page.received.push(data)).ready
  return page
}

beforeAll(async () => {
  env = await storeWithBaseImage(folderWith({}, afterAll))
})

describe.each(['clone', 'tarball'])('the image from the %s', (source) => {
  beforeAll(async () => {
    const folder = folderWith({}, afterAll)
    if (source === 'clone') await cloneWorkingTree(folder)
    // With private modes, which the image's user must not inherit.
    else
      await shell(
        folder,
        `umask 077; tar -xzf ${inject('tarballs').server} --strip-components=1 --no-same-permissions`,
      )
    await shell(folder, namedBlock(GUIDE, 'build'))
  })

  test("runs the guide's commands and its Compose service", async () => {
    const project = folderWith({ 'compose.yml': namedBlock(GUIDE, 'compose.yml') })
    mkdirSync(join(project, 'teams/static'), { recursive: true })
    await shell(project, namedBlock(GUIDE, 'setup'))
    expect(readFileSync(join(project, 'teams/static/respcast.js'), 'utf8')).toBe(
      readFileSync(join(ROOT, 'dist/client/element.js'), 'utf8'),
    )
    const { stdout } = await shell(project, 'docker-compose config --format json')
    const { environment, image } = JSON.parse(stdout).services.respcast
    expect(image).toBe('respcast')

    const [{ valkey, url }, port, publicPort] = [
      await startValkey(),
      await freePort(),
      await freePort(),
    ]
    const local = { REDIS_URL: url, PORT: port, RESPCAST_CONF_HTTP_BIND: '127.0.0.1' }
    const flags = flagsOf({ ...environment, ...local })
    const stop = await serve(flags)
    startNginx(publicPort, port, port)
    const base = `http://127.0.0.1:${publicPort}/respcast`
    await expect.poll(async () => (await fetch(`${base}/readyz`)).status).toBe(200)
    const api = createBackend({ env: { ...environment, RESPCAST_URL: base } })
    const [ann, bob] = [
      await openPage(`${base}/ws`, api, '1'),
      await openPage(`${base}/ws`, api, '2'),
    ]
    await valkey.ask('PUBLISH', 'team:1', 'hello')
    await expect.poll(() => [ann.received, bob.received]).toEqual([['hello'], ['hello']])

    const script = namedBlock(GUIDE, 'operate').replaceAll('https://app.example.com/respcast', base)
    expect((await shell(project, script)).stdout).toMatch(/ 0 failed, 0 skipped[^]*jwt:2 is banned/)
    await expect.poll(() => bob.closes).toContain('revoked')
    await stop()
    await expect.poll(() => ann.closes).toContain('draining')

    // Docker's --env-file keeps the quotes.
    const stopAgain = await serve(
      ['--env-file', join(project, 'respcast.env'), ...flagsOf(local)],
      ['--platform'],
    )
    await expect(openPage(`${base}/ws`, api, '2')).rejects.toThrow('revoked')
    expect((await api.history('team:1')).messages).toMatchObject([{ payload: 'hello' }])
    await stopAgain()
  })

  test('writes the files of init, and serves with a mounted file', async () => {
    const [state, port] = [folderWith(), await freePort()]
    chmodSync(state, 0o777)
    // Not at the image's VOLUME, where Buildah picks either mount at random.
    const volume = ['--volume', `${state}:/srv`]
    await docker('run', ...volume, 'respcast', 'init', '/srv', '--channels', 'team:*')
    const file = join(folderWith(), 'respcast.conf')
    const lines = [
      ...[
        'include /srv/respcast.conf',
        'aclfile /srv/users.acl',
        'jwt-secret-file /srv/jwt-secret',
      ],
      ...['dir /var/lib/respcast', 'port 0', `http-port ${port}`, `admin-port ${await freePort()}`],
    ]
    writeFileSync(file, lines.join('\n'))
    const stop = await serve([...volume, '--volume', `${file}:/etc/respcast/respcast.conf:ro`])
    const variables = parseEnv(readFileSync(join(state, 'backend.env'), 'utf8'))
    const url = `http://127.0.0.1:${port}`
    const api = createBackend({ env: { ...variables, RESPCAST_URL: url } })
    const page = await openPage(`${url}/ws`, api, '1')
    await api.publish('team:1', 'hello')
    await expect.poll(() => page.received).toEqual(['hello'])
    await stop()
  })

  test('names both ways to configure it when it has neither', async () => {
    await expect(docker('run', 'respcast')).rejects.toThrow(/respcast\.conf[^]*RESPCAST_JWT_SECRET/)
  })
})

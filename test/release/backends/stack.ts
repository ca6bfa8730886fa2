import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { expect, onTestFailed, onTestFinished } from 'vitest'
import { createBackend } from '../../../server/library/index.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { run } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'
import { Child } from '../../support/topologies/child.ts'
import { Node } from '../../support/topologies/node.ts'
import { composeValue, GUIDE, initArguments } from './guide.ts'

const MAIN = join(ROOT, 'dist/server/main.js')

/** Job queues poll, and the samples repeat a job after 5 s. */
export const PATIENCE = { timeout: 60_000 }

const answers = (url) =>
  expect.poll(async () => (await fetch(url)).status, PATIENCE).toBeLessThan(500)

/** Starts a program until the test ends, and prints its log if that fails. */
function start(command, cwd, env) {
  const child = new Child(command, { cwd, env }, join(folderWith(), 'log'))
  let log = ''
  // nginx has to end its workers.
  const signal = command[0] === 'nginx' ? 'SIGTERM' : 'SIGKILL'
  onTestFinished(() => ((log = child.log), child.kill(signal)))
  onTestFailed(() => console.log(command.join(' '), '\n', log.slice(-3000)))
  child.spawn()
  return child
}

/** Runs nginx with the guide's location for Respcast. Other paths go to the application. */
export function startNginx(port, respcastPort, appPort) {
  const folder = folderWith()
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; pid nginx.pid; ${process.getuid() === 0 ? 'user root;' : ''} events {}
    http {
      access_log off; ${temporary.map((name) => `${name}_temp_path ${name};`).join(' ')}
      server {
        listen 127.0.0.1:${port};
        ${namedBlock(GUIDE, 'nginx.conf').replace(':8080', `:${respcastPort}`)}
        location / { proxy_pass http://127.0.0.1:${appPort}; proxy_set_header Host $http_host; }
      }
    }`,
  )
  start(['nginx', '-p', folder, '-c', 'nginx.conf', '-e', 'stderr'], folder, process.env)
}

/** Runs Valkey as the guide's Compose file does. @returns It, and the URL for Respcast. */
export async function startValkey() {
  const valkey = await Node.start({ directives: composeValue('command').split(' ') })
  onTestFinished(() => valkey.stop())
  return {
    valkey,
    url: composeValue('REDIS_URL').replace('redis:6379', `127.0.0.1:${valkey.port}`),
  }
}

function edit(path, from, to) {
  const text = readFileSync(path, 'utf8')
  expect(text).toContain(from)
  writeFileSync(path, text.replace(from, to))
}

/** Runs the guide's deployment as processes: nginx, an application with its worker, Respcast and Valkey. */
export async function startStack(backend, { lifetime = 900 } = {}) {
  const [port, respcastPort, appPort] = [await freePort(), await freePort(), await freePort()]
  const origin = `http://127.0.0.1:${port}`
  const folder = folderWith()
  const { valkey, url } = await startValkey()
  const init = await run(folder, process.execPath, [
    MAIN,
    ...initArguments(backend.channels, origin),
  ])
  const variables = { PATH: process.env['PATH'], LANG: 'C.UTF-8', ...parseEnv(init.stdout) }
  const respcast = start([process.execPath, MAIN, '--platform'], folderWith(), {
    ...variables,
    PORT: `${respcastPort}`,
    REDIS_URL: url,
    RESPCAST_CONF_HTTP_BIND: '127.0.0.1',
    ...(lifetime < 900 && { RESPCAST_CONF_TOKEN_EXPIRY_GRACE: '1' }),
  })
  const env = {
    ...variables,
    ...backend.env,
    PORT: `${appPort}`,
    REDIS_URL: `redis://127.0.0.1:${valkey.port}/0`,
    RESPCAST_URL: `http://127.0.0.1:${respcastPort}`,
  }
  await backend.install(folder, env)
  if (backend.layout) edit(join(folder, backend.layout), 'http://localhost:8080', '/respcast')
  if (backend.route) edit(join(folder, backend.route), '+ 900', `+ ${lifetime}`)
  const [web] = backend.programs(appPort).map((command) => start(command, folder, env))
  startNginx(port, respcastPort, appPort)
  const isReady = () =>
    Promise.all([answers(`${origin}/login/`), answers(`${origin}/respcast/readyz`)])
  await isReady()
  return {
    origin,
    folder,
    env,
    valkey,
    web,
    api: createBackend({ env }),
    /** Runs a piece of code in the application. */
    runCode(code) {
      const [program, ...args] = backend.script(code)
      return run(folder, program, args, env)
    },
    /** Stops `respcast` or `web` during a function. */
    async without(name, meanwhile) {
      const child = { respcast, web }[name]
      await child.kill(name === 'web' ? 'SIGKILL' : 'SIGTERM')
      await meanwhile()
      child.spawn()
      await isReady()
    },
  }
}

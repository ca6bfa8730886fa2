import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { expect, onTestFailed, onTestFinished } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'
import { splitWords } from '../../../shared/base/words.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { run } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'
import { Child } from '../../support/topologies/child.ts'
import { Node } from '../../support/topologies/node.ts'
import { edit } from './assemble.ts'
import { query } from './backends.ts'
import { commandsOf, composeValue, GUIDE, initArguments } from './guide.ts'

const MAIN = join(ROOT, 'dist/server/main.js')

/** Job queues poll, and the samples repeat a job after 5 s. */
export const PATIENCE = { timeout: 60_000 }

const answers = (url) =>
  expect.poll(async () => (await fetch(url)).status, PATIENCE).toBeLessThan(500)

/** A program with children has to end them. Puma can hang after SIGTERM, so there is a deadline. */
async function stop(child, hasChildren) {
  const deadline = setTimeout(() => void child.kill('SIGKILL'), 20_000)
  await child.kill(hasChildren ? 'SIGTERM' : 'SIGKILL')
  clearTimeout(deadline)
}

/** Starts a program until the test ends, and prints its log if that fails. */
function start(command, cwd, env, hasChildren = false) {
  const child = new Child(command, { cwd, env }, join(folderWith(), 'log'))
  let log = ''
  onTestFinished(() => ((log = child.log), stop(child, hasChildren)))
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
  start(['nginx', '-p', folder, '-c', 'nginx.conf', '-e', 'stderr'], folder, process.env, true)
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

/** The variables that shift a program's clock. */
async function shiftedClock(seconds) {
  if (seconds === 0) return {}
  const { stdout } = await run('.', 'faketime', ['-m', '-f', '+0', 'printenv', 'LD_PRELOAD'])
  const FAKETIME = `${seconds > 0 ? '+' : ''}${seconds}`
  return { LD_PRELOAD: stdout.trim(), FAKETIME, FAKETIME_DONT_FAKE_MONOTONIC: '1' }
}

/**
 * Runs the guide's deployment as processes: nginx, an application with its worker, Respcast and Valkey.
 *
 * @param options `change` edits the application, `serverEnv` the container's variables, and `skewSeconds` the application's clock.
 */
export async function startStack(backend, options = {}) {
  const { lifetime = 900, change, serverEnv, skewSeconds = 0 } = options
  const [port, respcastPort, appPort] = [await freePort(), await freePort(), await freePort()]
  const origin = `http://127.0.0.1:${port}`
  const folder = folderWith()
  const { valkey, url } = await startValkey()
  const init = await run(folder, process.execPath, [
    MAIN,
    ...initArguments(backend.channels, origin),
  ])
  const { PATH, HOME, GEM_HOME } = process.env
  const shell = { PATH, HOME, GEM_HOME, LANG: 'C.UTF-8' }
  const variables = { ...shell, ...parseEnv(init.stdout) }
  const container = {
    ...variables,
    PORT: `${respcastPort}`,
    REDIS_URL: url,
    RESPCAST_CONF_HTTP_BIND: '127.0.0.1',
    ...(lifetime < 900 && { RESPCAST_CONF_TOKEN_EXPIRY_GRACE: '1' }),
    ...serverEnv,
  }
  const respcast = start([process.execPath, MAIN, '--platform'], folderWith(), container)
  const exported = parseEnv(commandsOf('start').at(-1).replace('export ', '').replace(' ', '\n'))
  const env = {
    ...variables,
    PORT: `${appPort}`,
    REDIS_URL: exported.REDIS_URL.replace('localhost:6379', `127.0.0.1:${valkey.port}`),
    RESPCAST_URL: exported.RESPCAST_URL.replace('localhost:8080', `127.0.0.1:${respcastPort}`),
  }
  await backend.install(folder, env, init.stdout)
  if (backend.layout) edit(join(folder, backend.layout), 'http://localhost:8080', '/respcast')
  if (backend.route) edit(join(folder, backend.route), '+ 900', `+ ${lifetime}`)
  await change?.(folder, env)
  const appEnv = {
    ...(backend.hasDotenv ? shell : env),
    ...backend.env,
    ...(await shiftedClock(skewSeconds)),
  }
  const [web] = backend
    .programs(appPort, skewSeconds !== 0)
    .map((command) => start(command, folder, appEnv, backend.hasChildren))
  startNginx(port, respcastPort, appPort)
  const isReady = () =>
    Promise.all([answers(origin + backend.login.page), answers(`${origin}/respcast/readyz`)])
  await isReady()
  return {
    origin,
    folder,
    env,
    valkey,
    respcast,
    api: createBackend({ env }),
    query: (sql) => query(join(folder, backend.database), sql),
    /** Runs a piece of code in the application. */
    runCode(code) {
      const [program, ...args] = backend.script(code)
      return run(folder, program, args, appEnv)
    },
    /** Starts the guide's `doctor`, with the container's variables as Compose passes them. */
    startTrace(...more) {
      const words = splitWords(
        commandsOf('trace')[0].replace('http://respcast:8080', env.RESPCAST_URL),
      )
      const args = [...words.slice(words.indexOf('doctor')), ...more]
      return start([process.execPath, MAIN, ...args], folderWith(), container)
    },
    /** Stops `respcast` or `web` during a function. */
    async without(name, meanwhile) {
      const child = { respcast, web }[name]
      await (name === 'respcast' ? child.kill('SIGTERM') : stop(child, backend.hasChildren))
      await meanwhile()
      child.spawn()
      await isReady()
    },
  }
}

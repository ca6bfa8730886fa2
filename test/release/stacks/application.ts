// An application with a recipe of the guide exactly as it is printed, installed from the tarball.

import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { expect, inject, onTestFinished } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { namedBlocks } from '../../support/manual/named-blocks.ts'
import { freePort } from '../../support/network/free-port.ts'
import { run, SHELL } from '../../support/programs/packaged.ts'
import type { Stack } from './stacks.ts'

export const GUIDE = 'docs/start/full-stack.md'
const SHARED_SECTIONS = ['Embed Respcast', 'A server-rendered list that stays live']

export const PATIENCE = { timeout: 90_000, interval: 200 }

/** A folder, so that it outlasts edits and restarts, and two processes share it. */
const DATABASE = `
  import { existsSync, readFileSync, writeFileSync } from 'node:fs'
  export interface Order { id: number; title: string }
  const path = (name: string) => process.env.DATABASE + '/' + name
  const read = (): Order[] => JSON.parse(readFileSync(path('orders'), 'utf8'))
  export const db = {
    isMember: async (user: string, org: string) => org === 'acme' && !existsSync(path('removed-' + user)),
    removeMember: async (_org: string, user: string) => writeFileSync(path('removed-' + user), ''),
    async orders(_org: string) {
      writeFileSync(path('loading'), '')
      while (existsSync(path('slow'))) await new Promise((resolve) => setTimeout(resolve, 20))
      return read()
    },
    async addOrder(_org: string, title: string) {
      const order = { id: read().length + 1, title }
      writeFileSync(path('orders'), JSON.stringify([...read(), order]))
      return order
    },
  }`

const CONTROL = `
  import { addOrder, removeMember } from './orders.js'
  export async function control(url: string) {
    const { add, remove } = Object.fromEntries(new URL(url, 'http://application').searchParams)
    if (add) await addOrder('acme', add)
    if (remove) await removeMember('acme', remove)
    return 'done'
  }`

/** Without the variables of the test runner, by which frameworks change their behavior. */
function environmentOf(folder: string) {
  const own = Object.entries(SHELL).filter(
    ([name]) => !/^(VITEST.*|TEST|CI|MODE|DEV|PROD|SSR|BASE_URL)$/.test(name),
  )
  return {
    ...Object.fromEntries(own),
    PATH: [join(folder, 'node_modules/.bin'), SHELL.PATH].join(delimiter),
    NO_COLOR: '1',
    NUXT_TELEMETRY_DISABLED: '1',
    ASTRO_TELEMETRY_DISABLED: '1',
    ASTRO_DISABLE_UPDATE_CHECK: 'true',
  }
}

/** Creates the application in an empty folder. */
export async function createApplication(stack: Stack, folder: string) {
  const env = environmentOf(folder)
  const { adapt = (text) => text, serverFolder, session } = stack
  const read = (name) => readFileSync(join(folder, name), 'utf8')
  function write(name, text) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }

  if (stack.generator) {
    await run(folder, 'npx', stack.generator, env)
    write('src/main.ts', adapt(read('src/main.ts')))
  } else write('package.json', '{ "type": "module", "imports": { "#lib/*": "./src/lib/*" } }')
  const install = ['install', '--no-audit', '--no-fund', '--ignore-scripts', '--engine-strict']
  if (!stack.generator) {
    const group = stack.section === 'SvelteKit' ? ['--save-dev'] : []
    await run(folder, 'npm', [...install, ...group, '@types/node@26', ...stack.packages], env)
  }
  // Last, as in an existing application. A build of SvelteKit 2 needs its own `cookie` at the top of node_modules.
  const kind = stack.bundlesRespcast ? '--save-dev' : '--save'
  await run(folder, 'npm', [...install, kind, inject('tarballs').server], env)

  const shared = {
    'db.ts': DATABASE,
    'control.ts': CONTROL,
    'session.ts': `export const userIdOf = async (${session[0]}) => /user=(\\w+)/.exec(${session[1]} ?? '')?.[1] ?? null`,
    ...blocksOf(SHARED_SECTIONS),
  }
  for (const [name, text] of Object.entries(shared)) write(join(serverFolder, name), text)
  for (const [name, text] of Object.entries({ ...stack.files, ...blocksOf([stack.section]) }))
    write(name, adapt(text))

  return {
    folder,
    /** The module that calls `embed`. */
    module: join(serverFolder, 'respcast.ts'),
    write,
    /** Changes a file until the test ends. */
    edit(name, from, to) {
      const before = read(name)
      expect(before).toContain(from)
      write(name, before.replace(from, to))
      onTestFinished(() => write(name, before))
    },
    run(command, more = {}) {
      const [program, ...args] = command.split(' ')
      return run(folder, program, args, { ...env, ...more })
    },
    /** An empty database, and no state of Respcast. */
    reset() {
      rmSync(join(folder, '.respcast'), { recursive: true, force: true })
      return folderWith({ orders: '[{"id":1,"title":"first"}]' })
    },
    hasState: () => existsSync(join(folder, '.respcast')),
    start: (command, variables) => startServer(folder, command, { ...env, ...variables }),
  }
}

function blocksOf(sections: readonly string[]) {
  const blocks = sections.flatMap((section) => namedBlocks(GUIDE, section))
  return Object.fromEntries(blocks.map(({ file, text }) => [file, text]))
}

/** Runs a command of the framework until the test ends. */
async function startServer(cwd, command, variables) {
  const port = Number(variables.PORT ?? (await freePort()))
  const origin = `http://127.0.0.1:${port}`
  const env = { HOST: '127.0.0.1', ORIGIN: origin, ...variables, PORT: `${port}` }
  const [program, ...args] = command.replace('$PORT', port).split(' ')
  let log = ''
  let child: ChildProcess
  let closed: Promise<unknown>

  function launch() {
    // A group of its own, because development servers have child processes.
    child = spawn(program, args, { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
    closed = once(child, 'close')
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (log += data))
  }
  async function stop(signal) {
    const sinceMs = performance.now()
    if (child.exitCode === null && child.signalCode === null)
      process.kill(-Number(child.pid), signal)
    await closed
    return performance.now() - sinceMs
  }
  const post = async (path, init = {}) =>
    (
      await fetch(origin + path, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: '{}',
        ...init,
      })
    ).text()
  const ready = () => expect.poll(() => post('/api/control'), PATIENCE).toContain('done')

  launch()
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(log)
    await stop('SIGKILL')
  })
  await ready()
  const control = async (query) => expect(await post(`/api/control?${query}`)).toContain('done')
  return { port, origin, launch, stop, post, ready, control, log: () => log }
}

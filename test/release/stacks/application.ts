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

/** The number of orders on a page. */
export const PAGE_SIZE = 10

/**
 * A folder, so that it outlasts edits and restarts, and two processes share it. A query reads first and waits then, so that a change can
 * overtake its response. An update waits between its commit and its publish while the file `hold-<title>` exists.
 */
const DATABASE = `
  import { appendFileSync, existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
  import { setTimeout as sleep } from 'node:timers/promises'
  export interface Order { id: number; title: string; status: string }
  const path = (name: string) => process.env.DATABASE + '/' + name
  const read = (): Order[] => JSON.parse(readFileSync(path('orders'), 'utf8'))
  function write(orders: Order[]) {
    writeFileSync(path('draft'), JSON.stringify(orders))
    renameSync(path('draft'), path('orders'))
  }
  async function waitWhile(name: string) {
    while (existsSync(path(name))) await sleep(20)
  }
  export const db = {
    isMember: async (user: string, org: string) => org === 'acme' && !existsSync(path('removed-' + user)),
    removeMember: async (_org: string, user: string) => writeFileSync(path('removed-' + user), ''),
    async orders(_org: string, status: string, page: number) {
      const orders = read().filter((order) => status === 'all' || order.status === status)
      appendFileSync(path('queries'), status + '-' + page + '\\n')
      if (process.env.QUERY_MS) await sleep(Number(process.env.QUERY_MS))
      await waitWhile('hold-' + status + '-' + page)
      return orders.slice((page - 1) * ${PAGE_SIZE}, page * ${PAGE_SIZE})
    },
    async addOrder(_org: string, title: string) {
      const order = { id: read().length + 1, title, status: 'open' }
      write([...read(), order])
      return order
    },
    async updateOrder(_org: string, id: number, change: Partial<Order>) {
      write(read().map((order) => (order.id === id ? { ...order, ...change } : order)))
      await waitWhile('hold-' + change.title)
    },
  }`

const CONTROL = `
  import { addOrder, removeMember, updateOrder } from './orders.js'
  import { respcast } from './respcast.js'
  export async function control(url: string) {
    const { add, update, remove, recheck, ...change } = Object.fromEntries(new URL(url, 'http://application').searchParams)
    const startMs = Date.now()
    if (add) await addOrder('acme', add)
    if (update) await updateOrder('acme', Number(update), change)
    if (remove) await removeMember('acme', remove)
    if (recheck) await respcast.recheck(recheck)
    return 'done ' + startMs
  }`

/** The text of the page `/static`, which a build renders. */
const PRERENDER = `
  import { respcast } from './respcast.js'
  export async function prerendered() {
    const { from, initial } = await respcast.snapshot('org:acme:orders', () => 'rows')
    return initial + ' from ' + from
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
  let isBuilt = false
  function write(name, text) {
    isBuilt = false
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
    'prerender.ts': PRERENDER,
    'db.ts': DATABASE,
    'control.ts': CONTROL,
    'session.ts': `export const userIdOf = async (${session[0]}) => /user=(\\w+)/.exec(${session[1]} ?? '')?.[1] ?? null`,
    ...blocksOf(SHARED_SECTIONS),
  }
  for (const [name, text] of Object.entries(shared)) write(join(serverFolder, name), text)
  const recipe = stack.section ? blocksOf([stack.section]) : {}
  for (const [name, text] of Object.entries({ ...stack.files, ...recipe })) write(name, adapt(text))

  async function runCommand(command, more = {}) {
    const [program, ...args] = command.split(' ')
    const result = await run(folder, program, args, { ...env, ...more })
    isBuilt ||= command === stack.build
    return result
  }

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
    run: runCommand,
    /** Builds the application, unless the last build is of the present files. */
    ensureBuilt: async () => isBuilt || runCommand(stack.build),
    /** An empty database, and no state of Respcast. */
    reset() {
      rmSync(join(folder, '.respcast'), { recursive: true, force: true })
      return folderWith({ orders: '[{"id":1,"title":"first","status":"open"}]' })
    },
    hasState: () => existsSync(join(folder, '.respcast')),
    /** @param first The query of its first request. */
    start(command, variables, first = '') {
      // Nest's development server replaces the build.
      isBuilt &&= command !== stack.dev
      return startServer(folder, command, { ...env, ...variables }, first)
    },
  }
}

function blocksOf(sections: readonly string[]) {
  const blocks = sections.flatMap((section) => namedBlocks(GUIDE, section))
  return Object.fromEntries(blocks.map(({ file, text }) => [file, text]))
}

/** Runs a command of the framework until the test ends. */
async function startServer(cwd, command, variables, first) {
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
  const ready = (query = '') =>
    expect.poll(() => post(`/api/control?${query}`), PATIENCE).toContain('done')

  launch()
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(log)
    await stop('SIGKILL')
  })
  await ready(first)
  /** @returns When the server began the change, in Unix milliseconds. */
  async function control(query) {
    const answer = await post(`/api/control?${query}`)
    expect(answer).toContain('done')
    return Number(/\d+/.exec(answer)[0])
  }
  return { port, origin, launch, stop, post, ready, control, log: () => log }
}

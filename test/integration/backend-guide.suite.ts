import { once } from 'node:events'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { createBackend } from '../../server/backend/index.ts'
import { splitWords } from '../../shared/base/words.ts'
import { connectBrowser } from '../support/client/browser-client.ts'
import { blockUnder } from '../support/manual/doc-block.ts'
import { folderWith } from '../support/folder.ts'
import { freePort } from '../support/network/free-port.ts'
import { respcast, ROOT } from '../support/process.ts'
import { eventually } from '../support/upstream/real-fleet.ts'
import { endProgram, type Running } from '../support/programs/run-program.ts'

export const PAGE = 'docs/guides/backend.md'

export type Project = Awaited<ReturnType<typeof startProject>>

/** Runs the guide's blocks in one language. */
export interface Language {
  /** Starts the block of "Connect", then that of a heading. `position` is also what `db.position()` returns, and `db.save` prints. */
  start(project: Project, heading: string, options?: { position?: string; after?: string }): Running
  /** Code that prints `{ messages }` and `{ members }` as two lines of JSON. */
  readonly printLists: string
}

const open = {
  onEnd: (end: () => unknown) =>
    onTestFinished(async () => {
      await end()
    }),
}

/** Runs the block of "Set up" without a shell. */
function setUpHere(cwd: string, script: string): Promise<unknown> {
  const args = splitWords(script.replace('npx respcast', '').replaceAll('\\\n', ''))!
  return respcast(open, args, { cwd }).ended
}

/** Starts a hook that passes every message. @returns Its port. */
async function startOpenHook(): Promise<number> {
  const hook = createServer((_request, response) => response.writeHead(204).end())
  onTestFinished(() => void hook.close())
  await once(hook.listen(0, '127.0.0.1'), 'listening')
  return (hook.address() as AddressInfo).port
}

/** Starts a server on the files of the guide's setup. Without `hookPort`, its hook passes every message. */
export async function startProject({ hookPort = 0, setUp = setUpHere } = {}) {
  hookPort ||= await startOpenHook()
  const cwd = folderWith()
  const folder = join(cwd, 'realtime')
  const edit = (file: string, change: (text: string) => string) =>
    writeFileSync(join(folder, file), change(readFileSync(join(folder, file), 'utf8')))
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(ROOT, join(cwd, 'node_modules/respcast'), 'junction')
  for (const name of ['express', 'fastify', 'zod'])
    symlinkSync(join(ROOT, 'node_modules', name), join(cwd, 'node_modules', name), 'junction')
  await setUp(cwd, blockUnder(PAGE, 'Set up'))

  const port = await freePort()
  const url = `http://127.0.0.1:${port}`
  const setUrl = (value: string) =>
    edit('backend.env', (text) => text.replace(/(?<=^RESPCAST_URL=).*/m, value))
  setUrl(url)
  edit('respcast.conf', (text) =>
    text
      .replaceAll(/port (6380|8081)/g, 'port 0')
      .replace('8080', `${port}`)
      .replace(/(?<=^publish-hook .*)3000/m, `${hookPort}`)
      .concat('\npublish-hook-timeout 60000\n'),
  )
  const server = respcast(open, ['respcast.conf'], { cwd: folder })
  await server.says('ready to accept connections')
  const env = parseEnv(readFileSync(join(folder, 'backend.env'), 'utf8'))
  const backend = createBackend({ env, timeoutMs: 30_000 })

  return {
    cwd,
    url,
    hookPort,
    server,
    backend,
    setUrl,
    tokenOf: (user: string) => backend.token(user, { channels: ['room:7'] }),
    kept: async () =>
      (await backend.history('room:7', { order: 'asc' })).messages.map(({ payload }) => payload),
    /** Publishes as a browser. @returns The HTTP status. */
    async send(token: string, body = 'x'): Promise<number> {
      const headers = { authorization: `Bearer ${token}` }
      return (await fetch(`${url}/publish/room:7`, { method: 'POST', headers, body })).status
    },
    /** Subscribes as a browser. @returns The reasons of its denials, as they come. */
    async join(token: string | (() => Promise<string>)): Promise<unknown[]> {
      const client = connectBrowser(`ws://127.0.0.1:${port}/ws`, { token })
      onTestFinished(() => client.close())
      const reasons: unknown[] = []
      client.on('denied', ({ reason }) => void reasons.push(reason))
      await client.subscribe('room:7', () => {}).ready
      return reasons
    },
  }
}

/** Waits for a program to succeed. */
export async function outputOf(program: Running): Promise<string> {
  if ((await program.ended) !== 0) throw new Error(program.output())
  return program.output().trim()
}

/** Tests the sections that have all three languages. */
export function testOperations(language: Language): void {
  const run = (...args: Parameters<Language['start']>) => outputOf(language.start(...args))

  test('publishes once, lists and deletes', async () => {
    const project = await startProject()
    await run(project, 'Publish')
    await run(project, 'Publish')
    const published = (await project.kept()).map((payload): unknown => JSON.parse(payload))
    expect(published).toEqual([{ text: 'hello' }])
    for (const user of ['42', '43']) await project.send(await project.tokenOf(user), `by ${user}`)
    await project.join(await project.tokenOf('42'))

    const output = await run(project, 'Read history and members', { after: language.printLists })
    expect(output.split('\n').map((line): unknown => JSON.parse(line))).toMatchObject([
      { messages: [{ subject: '43' }, { subject: '42' }, { subject: null }] },
      { members: [{ subject: '42' }] },
    ])

    const { position } = (await project.backend.history('room:7')).messages[2]
    await run(project, 'Delete messages', { position })
    expect(await project.kept()).toEqual(['by 43'])
  })

  test('rechecks, mutes, bans and signs out', async () => {
    const project = await startProject()
    const mint = () => Promise.all(['42', '43', '44', '45', '46'].map(project.tokenOf))
    const send = (tokens: string[]) => Promise.all(tokens.map((token) => project.send(token)))
    const old = await mint()
    let requests = 0
    const reasons = await project.join(() => {
      requests++
      return project.tokenOf('42')
    })
    expect(requests).toBe(1)

    await run(project, 'Remove a member')
    await run(project, 'Mute, ban and sign out')

    // The open page asks for a new token, and shows no error.
    await eventually(() => requests).toBeGreaterThan(1)
    expect(reasons).toEqual([])
    expect(await send(old)).toEqual([401, 403, 401, 401, 200])
    expect(await send(await mint())).toEqual([200, 403, 401, 200, 200])
    await project.backend.unmute('room:7', '43')
    await project.backend.unban('44')
    expect(await send(old)).toEqual([401, 200, 200, 401, 200])
  })
}

/** Tests the sections that `curl` lacks. */
export function testPrograms(language: Language): void {
  test('has a worker that resumes after its restart and after a gap', async () => {
    const project = await startProject()
    const { backend } = project
    let position = ''
    async function expectWork(backlog: string): Promise<void> {
      const worker = language.start(project, 'Consume messages', { position })
      const work = () => worker.output().replaceAll(/ \d+-\d+/g, '')
      await eventually(work).toBe(backlog)
      await backend.publish('room:7', 'live')
      await eventually(work).toBe(`${backlog}live\n`)
      await endProgram(worker)
      position = worker.output().trim().split(' ').at(-1)!
    }

    await backend.publish('room:7', 'a')
    await expectWork('a\n')
    await backend.publish('room:7', 'b')
    await expectWork('b\n')
    await backend.publish('room:7', 'lost')
    await backend.eraseHistory('room:7')
    await expectWork('messages were lost\n')
  })

  test('skips a gateway that is down, and reports the code of an error', async () => {
    const project = await startProject()
    project.setUrl(`http://127.0.0.1:${await freePort()},${project.url}`)
    expect(await outputOf(language.start(project, 'Handle errors'))).toMatch(/^NOPERM [Ff]alse$/)
  })
}

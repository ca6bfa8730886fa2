import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import {
  GUIDE_CHANNELS,
  GUIDE_SERVER,
  replaced,
  withOptions,
} from '../../integration/express-guide.suite.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { SHELL } from '../../support/programs/packaged.ts'
import { Child } from '../../support/topologies/child.ts'

export const ENV = { ...SHELL, NO_COLOR: '1' }
export const SAVING = { history: 'news', 'history-save': true }
export const PATIENCE = { timeout: 60_000, interval: 100 }

/** A timer keeps the process alive, as a database pool does. */
const EXTRAS = `
  setInterval(() => {}, 1000)
  app.post('/pid', (request, response) => response.json(process.pid))
  app.post('/call/:name', async ({ params, body }, response) => response.json(await respcast[params.name](body)))
`

/** A project with the Express server of the embedding guide. @param installed A folder whose packages it uses. */
export async function guideApplication(directives: object, installed?: string) {
  const program = withOptions(GUIDE_SERVER, { directives })
  const port = await freePort()
  const folder = folderWith({
    'channels.mjs': GUIDE_CHANNELS,
    'server.mjs': replaced(program, '3000', `${port}`) + EXTRAS,
  })
  if (installed) symlinkSync(join(installed, 'node_modules'), join(folder, 'node_modules'))
  const post = async (path: string, body = {}) => {
    const headers = { 'content-type': 'application/json', connection: 'close' }
    // pm2 can hand a connection to a process that is ending.
    const init = {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(15_000),
    }
    return (await fetch(`http://127.0.0.1:${port}${path}`, init)).json()
  }
  return {
    folder,
    port,
    post,
    /** Waits for a process other than the given one. */
    async started(previous?: number): Promise<number> {
      await expect.poll(() => post('/pid'), PATIENCE).not.toBe(previous)
      return post('/pid')
    },
    addState: async () => {
      await post('/call/ban', { user: 'mallory' })
      await post('/news', { text: 'kept' })
    },
    expectState: async () => {
      expect(await post('/call/revocations')).toMatchObject({
        revocations: [{ user: 'jwt:mallory' }],
      })
      expect(await post('/call/history', { channel: 'news' })).toMatchObject({
        messages: [{ payload: '{"text":"kept"}' }],
      })
    },
  }
}

/** Runs Node.js until the test ends. Its log is outside the folder. */
export function startNode(cwd: string, args: string[], env = ENV): Child {
  return startProgram(cwd, [process.execPath, ...args], env)
}

/** As {@link startNode}, for any executable. */
export function startProgram(cwd: string, command: string[], env = ENV): Child {
  const child = new Child(command, { cwd, env }, join(folderWith(), 'log'))
  child.spawn()
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(child.log)
    await child.kill('SIGTERM')
  })
  return child
}

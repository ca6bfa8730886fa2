import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { LOAD_CPU } from '../servers.ts'

/** The lines that a server needs for the library of `caller.mjs`. */
export const BACKEND_DIRECTIVES = ['user backend on >secret ~* &* +@all', 'http-api yes']

/** A backend process, whose callers publish to `news:0`, `news:1` and so on. */
export interface Callers {
  readonly pid: number
  /** @returns The number of messages. */
  publishFor(seconds: number): Promise<number>
  stop(): Promise<void>
}

/** Starts `caller.mjs` with its settings, on the load's core. */
export async function startCallers(settings: object): Promise<Callers> {
  const command = [
    process.execPath,
    join(import.meta.dirname, 'caller.mjs'),
    JSON.stringify(settings),
  ]
  const backend = spawn('taskset', ['-c', LOAD_CPU, ...command], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  const exited = new AbortController()
  backend.once('exit', () => exited.abort())
  await once(backend, 'message', exited)
  return {
    pid: backend.pid!,
    async publishFor(seconds) {
      backend.send(seconds)
      const [count] = await once(backend, 'message', exited)
      return count
    },
    async stop() {
      if (backend.kill()) await once(backend, 'exit')
    },
  }
}

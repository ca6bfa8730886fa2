import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { COMPILE_CACHE } from '../compile-cache.ts'

type ChildOptions = Pick<SpawnOptions, 'cwd' | 'env' | 'uid' | 'gid'>

/** Processes that live; they end with this one, whatever ends it. */
const living = new Set<ChildProcess>()

process.on('exit', () => {
  for (const child of living) child.kill('SIGKILL')
})

/** A program of which one process runs at a time, and whose output goes to a file. */
export class Child {
  /** Applies from the next start on. */
  command: readonly string[]
  /** Of the last process; null if a signal ended it. */
  exitCode: number | null = null
  isPaused = false
  readonly #options: ChildOptions
  readonly #logFile: string
  #child: ChildProcess | undefined
  #ended: Promise<void> = Promise.resolve()

  constructor(command: readonly string[], options: ChildOptions, logFile: string) {
    this.command = command
    this.#options = options
    this.#logFile = logFile
  }

  get isAlive(): boolean {
    return this.#child !== undefined
  }

  /** All that the processes have said. */
  get log(): string {
    return readFileSync(this.#logFile, 'latin1')
  }

  get pid(): number {
    if (this.#child?.pid === undefined) throw new Error(`${this.command[0]} does not run`)
    return this.#child.pid
  }

  /** @param moreEnv Additional environment variables for this process only. */
  spawn(moreEnv: NodeJS.ProcessEnv = {}): void {
    if (this.#child) throw new Error(`${this.command[0]} runs already`)
    const [program = '', ...args] = this.command
    const log = openSync(this.#logFile, 'a')
    const env = { ...COMPILE_CACHE, ...this.#options.env, ...moreEnv }
    const child = spawn(program, args, { ...this.#options, env, stdio: ['ignore', log, log] })
    closeSync(log)
    living.add(child)
    this.#child = child
    this.isPaused = false
    this.#ended = new Promise((resolve) => {
      const end = (): void => {
        living.delete(child)
        this.exitCode = child.exitCode
        if (this.#child === child) this.#child = undefined
        resolve()
      }
      child.once('exit', end)
      child.once('error', end)
    })
  }

  /** Ends the process with `kill -9` or another signal, and waits for its end. */
  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    this.#child?.kill(signal)
    await this.#ended
  }

  /** SIGSTOP: it keeps its connections, and does nothing. */
  pause(): void {
    process.kill(this.pid, 'SIGSTOP')
    this.isPaused = true
  }

  /** SIGCONT. */
  resume(): void {
    process.kill(this.pid, 'SIGCONT')
    this.isPaused = false
  }
}

/** Builds and runs the load generators that are written in C. */
import { execFileSync, spawn, type ChildProcessWithoutNullStreams } from 'node:child_process'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { LOAD_CPU } from './servers.ts'

/** @param source Relative to this folder. @returns The path of the binary. */
export function compile(source: string, folder: string): string {
  const binary = join(folder, basename(source, '.c'))
  const libraries = ['-lssl', '-lcrypto', '-lm']
  execFileSync('cc', ['-O2', '-o', binary, join(import.meta.dirname, source), ...libraries])
  return binary
}

interface Program {
  readonly child: ChildProcessWithoutNullStreams
  /** @throws Error The program has exited. */
  readonly nextLine: () => Promise<string>
}

/** Starts a command on the load generator's core. */
export function startOnLoadCore(command: readonly (string | number)[]): Program {
  const child = spawn('taskset', ['-c', LOAD_CPU, ...command.map(String)])
  let errors = ''
  child.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()))
  // A program that has exited is reported by the next read.
  child.stdin.on('error', () => {})
  const closed = new Promise((resolve) => child.once('close', resolve))
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const nextLine = async (): Promise<string> => {
    const line = await lines.next()
    if (line.done !== true) return line.value
    await closed
    throw new Error(errors.trim())
  }
  return { child, nextLine }
}

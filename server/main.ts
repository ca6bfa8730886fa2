#!/usr/bin/env node
import { RespcastError } from './foundation/base/errors.ts'

const OLDEST_NODE = 26

/** A server loads this at its start: by the time it stops, an upgrade may have replaced its files. */
let fatal: { printFatal(message: string): void } | undefined

/** Runs the command line. A server loads nothing of the other commands. @returns The exit code. */
async function run(args: readonly string[]): Promise<number> {
  if (!(await import('./host/cli/server-arguments.ts')).mayBeCommand(args)) return start(args)
  return (await (await import('./host/cli/commands.ts')).runAndFlush(args)) ?? start(args)
}

/** Runs `[serve] [file] [--directive value ...]`. @returns The exit code. */
async function start(args: readonly string[]): Promise<number> {
  const argv = (await import('./host/cli/server-arguments.ts')).serverArguments(args)
  const flag = ['--help', '--version', '--check'].find((name) => argv.includes(name))
  if (flag !== undefined) return run([flag, ...argv.filter((arg) => arg !== flag)])
  fatal = await import('./host/cli/fatal.ts')
  await (await import('./host/cli/serve.ts')).serve(argv)
  return 0
}

// Bun and Deno imitate Node.js, but not its socket internals. This runs before any module that could crash there is loaded.
const unsupported =
  ['Bun', 'Deno'].find((name) => name in globalThis) ??
  (parseInt(process.versions.node, 10) < OLDEST_NODE
    ? `Node.js ${process.versions.node}`
    : undefined)
if (unsupported !== undefined) {
  process.stderr.write(
    `respcast: Node.js ${OLDEST_NODE} or newer is required; ${unsupported} is not supported.\n`,
  )
  process.exit(1)
}

try {
  process.exit(await run(process.argv.slice(2)))
} catch (error) {
  if (!(error instanceof RespcastError)) throw error
  fatal ??= await import('./host/cli/fatal.ts')
  fatal.printFatal(error.message)
  process.exit(1)
}

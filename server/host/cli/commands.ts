import { BackendError } from '../../../shared/operations/error.ts'
import { sleep } from '../../foundation/base/clock.ts'
import { findSyntax } from './remote/syntax.ts'
import { helpOf, usageHint } from './syntax/help.ts'
import { hasSwitch, misuse, parse } from './syntax/parse.ts'
import { findCommand, OUTBOX_SCHEMA, SERVE, type LOCAL_COMMANDS } from './syntax/table.ts'
import { linesText } from './terminal.ts'

type LocalName = Exclude<(typeof LOCAL_COMMANDS)[number]['name'], 'serve'>

/** The function of each command, which returns the exit code. Each loads its code when it runs. */
const RUN: Record<LocalName, (args: readonly string[]) => number | Promise<number>> = {
  init: async (args) => (await import('./starter/init.ts')).init(args),
  '--check': async (args) => (await import('./check.ts')).check(args),
  'upstream-user': async (args) => (await import('./upstream-user.ts')).upstreamUser(args),
  healthcheck: async (args) => (await import('./healthcheck.ts')).healthcheck(args),
  outbox: needsSubcommand,
  'outbox schema': async (args) => {
    parse(OUTBOX_SCHEMA, args)
    return print((await import('../../net/outbox/schema.ts')).SCHEMA_SQL)
  },
  token: needsSubcommand,
  'token mint': async (args) => (await import('./token/token.ts')).mint(args),
  'token verify': async (args) => (await import('./token/token.ts')).verify(args),
  'token explain': async (args) => (await import('./token/token.ts')).explain(args),
  help: (args) => print(helpOf(findCommand(args))),
  man: async () => print((await import('./syntax/man-page.ts')).manPage()),
  completion: async ([shell]) => print((await import('./syntax/completions.ts')).scriptFor(shell)),
  version: async () =>
    print(`respcast ${(await import('../../foundation/base/version.ts')).RESPCAST_VERSION}\n`),
}

/** Runs `<command> [argument ...]`. @returns The exit code, or undefined if the line names no command but the server. */
export async function runCommand(line: readonly string[]): Promise<number | undefined> {
  const command = findCommand(line)
  if (command === undefined || command === SERVE) return undefined
  const { name } = command
  const args = line.slice(name.split(' ').length)
  if (hasSwitch(args, '--help') || (args.length === 1 && args[0] === '-h'))
    return print(helpOf(command))
  const remote = findSyntax(name)
  if (remote) return (await import('./remote/run.ts')).runRemote(remote, args)
  try {
    return await RUN[name as LocalName](args)
  } catch (error) {
    if (!(error instanceof BackendError && error.code === 'BADREQUEST')) throw error
    process.stderr.write(linesText([`respcast ${name}: ${error.message}`, ...usageHint(command)]))
    return 2
  }
}

/** Runs {@link runCommand} and waits until its output is written, because `process.exit` drops what a pipe has not taken. */
export async function runAndFlush(args: readonly string[]): Promise<number | undefined> {
  let isLost = false
  process.stderr.on('error', () => {})
  process.stdout.on('error', ({ code }: NodeJS.ErrnoException) => {
    // A reader such as head has seen enough.
    if (code === 'EPIPE' || code === 'ECONNRESET' || isLost) return
    isLost = true
    process.stderr.write(`respcast: cannot write to standard output (${code})\n`)
  })
  const exitCode = await runCommand(args)
  for (const stream of [process.stdout, process.stderr]) {
    if (stream.writableLength > 0) await new Promise((resolve) => stream.write('', resolve))
    // An error event follows its write.
    await sleep(0)
  }
  return isLost ? 1 : exitCode
}

function needsSubcommand([word]: readonly string[]): never {
  throw misuse(word === undefined ? 'missing subcommand' : 'unknown subcommand')
}

function print(text: string): number {
  process.stdout.write(text)
  return 0
}

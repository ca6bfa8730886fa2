import { sleep } from '../base/clock.ts'
import { hasSwitch } from './flags.ts'

/** A command other than the server. */
interface Command {
  /** The answer to `--help`. */
  readonly usage: string
  /** @returns The exit code. */
  run(args: readonly string[]): number | Promise<number>
}

/** Loads only the command with this name. */
async function loadCommand(name: string): Promise<Command | undefined> {
  switch (name) {
    case 'version':
    case '--version':
    case '-v': {
      const { RESPCAST_VERSION } = await import('../base/version.ts')
      const usage = 'Usage: respcast version\n\nPrints the version.\n'
      return { usage, run: () => print(`respcast ${RESPCAST_VERSION}\n`) }
    }
    case 'help':
    case '--help':
    case '-h': {
      const { HELP } = await import('./syntax/help.ts')
      return {
        usage: HELP,
        run: async ([topic = 'help']) => print((await loadCommand(topic))?.usage ?? HELP),
      }
    }
    case 'man': {
      const { USAGE, manPage } = await import('./syntax/man-page.ts')
      return { usage: USAGE, run: () => print(manPage()) }
    }
    case '--check': {
      const { USAGE, check } = await import('./check.ts')
      return { usage: USAGE, run: check }
    }
    case 'init': {
      const { USAGE } = await import('./starter/options.ts')
      const { init } = await import('./starter/init.ts')
      return { usage: USAGE, run: init }
    }
    case 'completion': {
      const { USAGE, completion } = await import('./syntax/completions.ts')
      return { usage: USAGE, run: completion }
    }
    case 'token': {
      const { USAGE, tokenCommand } = await import('./token/token.ts')
      return { usage: USAGE, run: tokenCommand }
    }
    case 'healthcheck': {
      const { USAGE, healthcheck } = await import('./healthcheck.ts')
      return { usage: USAGE, run: healthcheck }
    }
    case 'upstream-user': {
      const { USAGE, upstreamUser } = await import('./upstream-user.ts')
      return { usage: USAGE, run: upstreamUser }
    }
    default: {
      const syntax = (await import('./remote/syntax.ts')).findSyntax(name)
      if (syntax === undefined) return undefined
      const usage = (await import('./remote/usage.ts')).usageOf(syntax)
      return {
        usage,
        run: async (args) => (await import('./remote/run.ts')).runRemote(syntax, args),
      }
    }
  }
}

/** Runs `<command> [argument ...]`. @returns The exit code, or undefined if there is no such command. */
export async function runCommand([name = '', ...args]: readonly string[]): Promise<
  number | undefined
> {
  const command = await loadCommand(name)
  if (command === undefined) return undefined
  const asksForHelp = hasSwitch(args, '--help') || (args.length === 1 && args[0] === '-h')
  return asksForHelp ? print(command.usage) : command.run(args)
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

function print(text: string): number {
  process.stdout.write(text)
  return 0
}

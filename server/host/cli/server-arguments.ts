import { existsSync, statSync } from 'node:fs'
import { RespcastError } from '../../foundation/base/errors.ts'

/** These commands take precedence over a configuration file of the same name. Adding one would break the start with such a file. */
const RESERVED =
  /^(version|--version|-v|help|--help|-h|--check|init|completion|man|token|healthcheck)$/

/** Reports whether the first argument may name a command, without loading their table. */
export function mayBeCommand(args: readonly string[]): boolean {
  const [first = ''] = args
  if (RESERVED.test(first)) return true
  return first !== 'serve' && /^[a-z][a-zA-Z-]*$/.test(first) && !startsWithConfigurationFile(args)
}

/**
 * Returns the arguments that configure a server, without a leading `serve`. A file of that name takes precedence.
 *
 * @throws RespcastError `ERR_CONFIG`: the first argument looks like a command or an option, and is not a file either.
 */
export function serverArguments(args: readonly string[]): readonly string[] {
  const [first = '', ...rest] = args
  if (!/^-?[a-z][a-zA-Z-]*$/.test(first) || isFile(first)) {
    return args
  }
  if (first === 'serve') return rest
  const remedy =
    first === 'check'
      ? 'Use respcast --check [file].'
      : 'Start the server with respcast [file] [--directive value ...], or see respcast help.'
  throw new RespcastError(
    'ERR_CONFIG',
    `'${first}' is not a command, an option or a configuration file. ${remedy}`,
  )
}

/**
 * Reports whether a command line is `<file> [--directive value ...]`. A configuration file that has the name of a command with
 * arguments, such as `publish`, then starts the server.
 */
function startsWithConfigurationFile([first = '', second = '--']: readonly string[]): boolean {
  return second.startsWith('--') && isFile(first)
}

/** Reports whether a path can be a configuration file, which may be a pipe. */
export function isFile(path: string): boolean {
  return existsSync(path) && !statSync(path).isDirectory()
}

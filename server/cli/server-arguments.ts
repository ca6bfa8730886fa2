import { existsSync, statSync } from 'node:fs'
import { RespcastError } from '../base/errors.ts'

/**
 * Returns the arguments that configure a server, without a leading `serve`. A file of that name takes precedence.
 *
 * @throws RespcastError `ERR_CONFIG`: the first argument looks like a command or an option, and is not a file either.
 */
export function serverArguments(args: readonly string[]): readonly string[] {
  const [first = '', ...rest] = args
  if (!/^-?[a-z]+$/.test(first) || isFile(first)) {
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
export function startsWithConfigurationFile([
  first = '',
  second = '--',
]: readonly string[]): boolean {
  return second.startsWith('--') && isFile(first)
}

function isFile(path: string): boolean {
  return existsSync(path) && !statSync(path).isDirectory()
}

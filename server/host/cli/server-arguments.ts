import { existsSync, statSync } from 'node:fs'
import { RespcastError } from '../../foundation/base/errors.ts'

/** Reports whether the first argument may name a command, without loading their table. A command precedes a file of its name. */
export function mayBeCommand([first = '']: readonly string[]): boolean {
  return first !== 'serve' && /^([a-z][a-zA-Z-]*|--version|-v|--help|-h|--check)$/.test(first)
}

/**
 * Returns the arguments that configure a server, without a leading `serve`.
 *
 * @throws RespcastError `ERR_CONFIG`: the first argument looks like a command or an option, and is not a file either.
 */
export function serverArguments(args: readonly string[]): readonly string[] {
  const [first = '', ...rest] = args
  if (first === 'serve') return rest
  if (!/^-?[a-z][a-zA-Z-]*$/.test(first) || isFile(first)) return args
  const remedy =
    first === 'check'
      ? 'Use respcast --check [file].'
      : 'Start the server with respcast [file] [--directive value ...], or see respcast help.'
  throw new RespcastError(
    'ERR_CONFIG',
    `'${first}' is not a command, an option or a configuration file. ${remedy}`,
  )
}

/** Reports whether a path can be a configuration file, which may be a pipe. */
export function isFile(path: string): boolean {
  return existsSync(path) && !statSync(path).isDirectory()
}

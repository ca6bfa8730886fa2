/** The flags of `respcast publish` that are not directives, with a line of help each. */
export const PUBLISH_FLAGS: readonly (readonly [flag: string, example: string, text: string])[] = [
  ['--user', '<name>', 'log in as this user instead of default'],
  ['--password-file', '<path>', 'read the password from this file instead of requirepass'],
]

/** The command line of `respcast publish`. */
export interface PublishArguments {
  readonly channel: string
  /** Undefined: read standard input. */
  readonly message: string | undefined
  readonly user: string | undefined
  readonly passwordFile: string | undefined
  /** `[file] [--directive value ...]` */
  readonly argv: readonly string[]
}

/**
 * Reads `<channel> <message> [file]`, with flags anywhere before `--`. Each flag takes one value.
 *
 * @returns The error as a sentence if the command line is not understood.
 */
export function readPublishArguments(args: readonly string[]): PublishArguments | string {
  const end = args.includes('--') ? args.indexOf('--') : args.length
  const rest = args.slice(0, end)
  const operands: string[] = []
  const directives: string[] = []
  const login = new Map<string, string>()
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    if (arg === '-' || !arg.startsWith('-')) {
      operands.push(arg)
      continue
    }
    if (!arg.startsWith('--') || arg.includes('=')) {
      // The part after = may be a password.
      return `unknown option '${arg.replace(/=.*/s, '=...')}'. Write flags as --name value, and put -- before a message that starts with a dash.`
    }
    const value = rest.shift()
    if (value === undefined || value.startsWith('--')) return `${arg} requires a value`
    if (PUBLISH_FLAGS.some(([flag]) => flag === arg)) login.set(arg, value)
    else directives.push(arg, value)
  }
  const [channel, message, ...file] = [...operands, ...args.slice(end + 1)]
  if (channel === undefined) return 'missing channel and message'
  if (message === undefined) return 'missing message'
  if (file.length > 1) return 'too many arguments. Quote a message that contains spaces.'
  if (file[0] === '-') return 'the configuration cannot come from standard input'
  const [user, passwordFile] = [login.get('--user'), login.get('--password-file')]
  if (user !== undefined && passwordFile === undefined) return '--user requires --password-file'
  return {
    channel,
    message: operands[1] === '-' ? undefined : message,
    user,
    passwordFile,
    argv: [...file, ...directives],
  }
}

import { badArgument } from '../../../../shared/operations/error.ts'
import { withoutUnits } from '../../../foundation/config/durations.ts'
import { misuse, parse, type Word } from '../syntax/parse.ts'
import { DURATION, NO_PATTERN, takesPairs, type Parameter, type Syntax } from './syntax.ts'

/** A parsed command line. The operation's schema has not checked it yet. */
export interface Invocation {
  readonly input: Record<string, unknown>
  /** The command line's name for each key of the input. */
  readonly names: ReadonlyMap<string, string>
  /** The key whose value comes from standard input. */
  readonly piped: string | undefined
  readonly url: string | undefined
  readonly user: string | undefined
  readonly passwordFile: string | undefined
  /** `[file] [--directive value ...]` */
  readonly argv: readonly string[]
}

/**
 * Reads `<operand ...> [file]`, with flags anywhere before `--`.
 *
 * @throws {BackendError} `BADREQUEST`
 */
export function readArguments(
  syntax: Syntax,
  args: readonly string[],
  isFile: (path: string) => boolean,
): Invocation {
  const parsed = parse(syntax, args)
  const textOf = (flag: string): string | undefined => parsed.flags[flag]?.toString()
  const words = [...parsed.words]
  const file = takeFile(syntax, words, isFile)
  const given = assignOperands(syntax, words)
  for (const flag of syntax.named) {
    const text = textOf(flag.name)
    if (text === undefined) continue
    const other = given.find(([{ key }]) => key === flag.key)
    if (other) throw badArgument(flag.name, `cannot be combined with ${other[0].name}`)
    given.push([flag, [{ text }]])
  }
  const [user, passwordFile] = [textOf('--user'), textOf('--password-file')]
  if (user !== undefined && passwordFile === undefined) {
    throw badArgument('--user', 'requires --password-file: it names the ACL user that logs in')
  }
  const piped = given.find(
    ([{ readsInput }, [word]]) => readsInput && word?.text === '-' && !word.isLiteral,
  )
  return {
    input: Object.fromEntries(given.map(([each, values]) => [each.key, valueOf(each, values)])),
    names: new Map(given.map(([{ key, name }]) => [key, name])),
    piped: piped?.[0].key,
    url: textOf('--url'),
    user,
    passwordFile,
    argv: [...file, ...parsed.argv],
  }
}

/** Removes the configuration file from the end of the words. */
function takeFile(
  { operation, positional: operands }: Syntax,
  words: Word[],
  isFile: (path: string) => boolean,
): string[] {
  const last = words.at(-1)
  if (last === undefined) return []
  const surplus = operands.some(takesPairs) ? 0 : words.length - operands.length
  const advice = 'Quote a message or name that contains spaces.'
  if (surplus > 1) throw misuse(`too many arguments. ${advice}`)
  if (surplus === 1) {
    if (last.text === '-') throw misuse('the configuration cannot come from standard input')
    if (last.text.startsWith('--') || !isFile(last.text))
      throw misuse(`'${last.text}' is not a configuration file. ${advice}`)
  } else {
    const isSpare = words.length > operands.filter(({ isRequired }) => isRequired).length
    // `ban respcast.conf` lacks its user.
    const mayBeFile = isSpare || (operation !== 'publish' && last.text.endsWith('.conf'))
    const isName = last.isLiteral && (!operands.some(takesPairs) || last.text.includes('='))
    if (isName || !mayBeFile || !isFile(last.text)) return []
  }
  words.pop()
  return [last.text]
}

/** Optional operands get only the words that the required ones leave. */
function assignOperands(
  { positional: operands }: Syntax,
  words: readonly Word[],
): [Parameter, Word[]][] {
  const required = operands.filter(({ isRequired }) => isRequired)
  const missing = required.slice(words.length).map(({ name }) => name)
  if (missing.length > 0) throw misuse(`missing ${missing.join(' and ')}`)
  let spare = words.length - required.length
  return operands
    .filter(({ isRequired }) => isRequired || spare-- > 0)
    .map((operand, at) => [operand, words.slice(at, takesPairs(operand) ? undefined : at + 1)])
}

/** The arguments that are durations, beside those of `DURATION`. */
const FLAG_UNITS = new Map([
  ['seconds', 'seconds'],
  ['waitMs', 'milliseconds'],
])

function valueOf(parameter: Parameter, words: readonly Word[]): unknown {
  if (takesPairs(parameter)) return Object.fromEntries(words.map(pairOf))
  const { name, value, schema } = parameter
  const text = words[0]?.text ?? ''
  if (value === DURATION) return secondsOf(name, text)
  if (schema.type === 'boolean') return name !== NO_PATTERN
  // The schema rejects any other text, and names the range.
  const digits = withoutUnits(FLAG_UNITS.get(parameter.key), text)
  return schema.type?.includes('integer') && /^\d+$/.test(digits) ? Number(digits) : text
}

function pairOf({ text }: Word): [channel: string, position: string] {
  const end = text.lastIndexOf('=')
  if (end < 0) throw misuse(`'${text}' must be <channel>=<position>, such as room:7=0`)
  return [text.slice(0, end), text.slice(end + 1)]
}

function secondsOf(flag: string, text: string): number {
  const seconds = withoutUnits('seconds', text)
  if (/^[1-9]\d*$/.test(seconds)) return Number(seconds)
  throw badArgument(flag, 'must be a duration in whole seconds, such as 90s, 10m, 1h or 7d')
}

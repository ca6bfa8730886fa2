import { parseArgs } from 'node:util'
import { BackendError, badArgument } from '../../../../shared/operations/error.ts'
import type { Command, Flag } from './command.ts'

type ValueOf<F extends Flag> = F extends { isRepeatable: true }
  ? readonly string[]
  : F extends { value: string } | { takesWords: true }
    ? string | undefined
    : ('value' extends keyof F ? string : never) | true | undefined

/** The values of a command's flags, by name. */
export type FlagsOf<C extends Command> = {
  readonly [F in C['flags'][number] as F['name']]: ValueOf<F>
}

/** An argument by position. */
export interface Word {
  readonly text: string
  /** It follows `--`. */
  readonly isLiteral?: boolean
}

/** A command line, sorted by the command's row. */
export interface Arguments<C extends Command> {
  readonly flags: FlagsOf<C>
  readonly words: readonly Word[]
  /** The arguments for the configuration. */
  readonly argv: readonly string[]
}

/**
 * Sorts the arguments after a command's name. The command checks their values.
 *
 * @throws {BackendError} `BADREQUEST`
 */
export function parse<C extends Command>(command: C, args: readonly string[]): Arguments<C> {
  const { directives, isOperandFirst } = command
  const given = new Map<Flag, string[]>()
  const words: Word[] = []
  const argv: string[] = []
  let isLiteral = false
  let next = 0
  for (const token of tokensOf(command, args)) {
    if (token.index < next) continue
    const arg = args[token.index] as string
    const flag = token.kind === 'option' ? findFlag(command, token.rawName) : undefined
    if (directives === 'all' && flag?.value === undefined && flag?.name !== arg) argv.push(arg)
    else if (token.kind === 'option-terminator') isLiteral = true
    else if (token.kind === 'positional') {
      if (/^-./s.test(arg) && !isLiteral) throw unknownOption(command, arg)
      if (isOperandFirst && (words.length > 0 || [...given.keys()].some(({ value }) => value)))
        throw misplaced(command, arg)
      words.push({ text: arg, isLiteral })
    } else {
      const { index, name, rawName, inlineValue } = token
      let value = inlineValue ? token.value : undefined
      if (flag?.takesWords) {
        next = [...args, '--'].findIndex((each, at) => at > index && each.startsWith('--'))
        value = [value ?? [], args.slice(index + 1, next)].flat().join(' ')
      } else if (token.value !== undefined && !inlineValue && !token.value.startsWith('--')) {
        value = args[index + 1]
      }
      const isKnown = flag !== undefined || (directives !== 'all' && directives?.includes(name))
      if (!isKnown) throw unknownOption(command, arg)
      if ((flag !== undefined && isSwitch(flag)) !== (value === undefined))
        throw badArgument(rawName, value === undefined ? 'requires a value' : 'takes no value')
      if (!flag) argv.push(`${rawName}=${value}`)
      else if (given.has(flag) && !flag.isRepeatable) throw badArgument(rawName, 'is given twice')
      else given.set(flag, [...(given.get(flag) ?? []), value ?? ''])
    }
  }
  const flags = command.flags.map((flag) => [flag.name, valueOf(flag, given.get(flag))])
  return { flags: Object.fromEntries(flags) as FlagsOf<C>, words, argv }
}

/** Reports whether a switch is given, even in a line with mistakes. After `--`, it would be an ordinary argument. */
export function hasSwitch(args: readonly string[], name: string): boolean {
  return args.find((arg) => arg === name || arg === '--') === name
}

/** The error for arguments that are not understood. It ends a command with the exit code 2. */
export function misuse(message: string): BackendError {
  return new BackendError({ code: 'BADREQUEST', message, retry: false })
}

function tokensOf(command: Command, args: readonly string[]) {
  const takesNext = (arg: string): boolean => {
    const flag = findFlag(command, arg)
    return flag ? !isSwitch(flag) && !flag.takesWords : command.directives !== 'all'
  }
  const options = Object.fromEntries(
    args
      .filter((arg) => arg.startsWith('--') && takesNext(arg))
      .map((arg) => [arg.slice(2), { type: 'string' } as const]),
  )
  // There are no short flags, and Node.js would split -::1 or -a-b into some. The tokens' indexes lead to the real words.
  const masked = args.map((arg) => (/^-[^-]/.test(arg) ? '-' : arg))
  return parseArgs({ args: masked, options, strict: false, tokens: true }).tokens
}

function findFlag({ flags }: Command, name: string): Flag | undefined {
  return flags.find((flag) => flag.name === name)
}

function isSwitch({ value, takesWords }: Flag): boolean {
  return value === undefined && !takesWords
}

function valueOf(flag: Flag, values: string[] = []): string[] | string | true | undefined {
  if (flag.isRepeatable) return values
  return isSwitch(flag) && values.length > 0 ? true : values[0]
}

function unknownOption({ flags, directives }: Command, arg: string): BackendError {
  // The part after = may be a password.
  const shown = arg.replace(/=.*/s, '=...')
  const names = flags.map(({ name }) => name).join(', ')
  const more = ' or --port, and put -- before a message or name that starts with a dash'
  return misuse(`unknown option '${shown}'. Use ${names}${directives ? more : ''}.`)
}

function misplaced({ operands }: Command, arg: string): BackendError {
  const operand = operands[0]?.term.slice(1, -1)
  return misuse(
    `unexpected argument '${arg}'. The ${operand} comes first. Quote a value that contains spaces or *.`,
  )
}

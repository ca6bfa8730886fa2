import { GROUPS, type Command, type Flag } from './command.ts'
import { COMMANDS, EXAMPLES, SERVE, subcommandsOf } from './table.ts'

const COLUMNS = 80

/** A longer term gets a line of its own. */
const MAX_TERM_WIDTH = 24

/** A term, and its explanation. */
export type Entry = readonly [term: string, text: string]

/** Returns the text of `respcast --help`, or of `respcast <command> --help`. */
export function helpOf(command?: Command): string {
  const isOverview = !command || command === SERVE || command.name === 'help'
  const paragraphs = isOverview ? overview() : details(command)
  return `${paragraphs
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')}\n`
}

/** Returns the lines that follow the report of a mistake in a command's arguments. */
export function usageHint(command: Command): string[] {
  return ['', ...usageLines(command), `See respcast ${command.name} --help.`]
}

/** Returns the parts of a usage line: `mute`, `<channel>`, `<user>`, `[file]`, `[flags]`. */
export function synopsisOf({ name, operands, flags }: Command): string[] {
  return [name, ...operands.map(({ term }) => term), ...(flags.length > 0 ? ['[flags]'] : [])]
}

/** Returns `--reason <text>`, and its help. */
export function flagEntry({ name, value, text, isRepeatable }: Flag): Entry {
  return [value ? `${name} ${value}` : name, isRepeatable ? `${text} Repeatable.` : text]
}

function overview(): string[][] {
  const width = Math.max(...COMMANDS.map(({ name }) => name.length))
  return [
    ['Respcast: Redis Pub/Sub that browsers can join.'],
    [
      `Usage: respcast ${SERVE.operands.map(({ term }) => term).join(' ')}`,
      '       respcast <command> [argument ...] [--help]',
    ],
    prose(
      'The first form starts the server. Without a configuration, it runs the development profile.',
    ),
    ...Object.entries(GROUPS).map(([key, title]) => [
      `${title}:`,
      ...columns(COMMANDS.filter(({ group }) => group === key).map(commandEntry), width),
    ]),
    ['Common flags of the server:', ...columns(SERVE.flags.map(flagEntry))],
    ['Examples:', ...EXAMPLES.flatMap(([line, text]) => [`  # ${text}`, `  ${line}`])],
    prose(`Set a directive in the file (redis.conf syntax), as RESPCAST_CONF_NAME in the environment, or as --name value or --name=value.
      See respcast man or docs/reference/directives.md for all directives.`),
  ]
}

function details(command: Command): string[][] {
  const { summary, operands, flags, examples = [], notes = [] } = command
  return [
    usageLines(command),
    prose(summary),
    columns([
      ...subcommandsOf(command).map(commandEntry),
      ...operands.map(({ term, text }): Entry => [term, text]),
      ...flags.map(flagEntry),
    ]),
    examples.flatMap((line) =>
      wrap('Example: respcast ', line.split(/ (?=--)/), 11, COLUMNS - 2).map((part, at, all) =>
        at < all.length - 1 ? `${part} \\` : part,
      ),
    ),
    ...notes.map(prose),
    subcommandsOf(command).length > 0 ? ['Each of them answers --help.'] : [],
  ]
}

function usageLines(command: Command): string[] {
  const subcommands = subcommandsOf(command)
  return (subcommands.length > 0 ? subcommands : [command]).flatMap((each, at) =>
    wrap(`${at === 0 ? 'Usage:' : '      '} respcast `, synopsisOf(each)),
  )
}

function commandEntry({ name, summary }: Command): Entry {
  return [name, summary]
}

function columns(entries: readonly Entry[], least = 0): string[] {
  const lengths = entries.map(([term]) => term.length).filter((each) => each <= MAX_TERM_WIDTH)
  const width = Math.max(least, ...lengths)
  return entries.flatMap(([term, text]) => {
    const isLong = term.length > width
    const lines = wrap(`  ${(isLong ? '' : term).padEnd(width)}  `, text.split(' '))
    return isLong ? [`  ${term}`, ...lines] : lines
  })
}

function prose(text: string): string[] {
  return wrap('', text.split(/\s+/))
}

function wrap(
  start: string,
  [first = '', ...words]: readonly string[],
  indent = start.length,
  width = COLUMNS,
): string[] {
  const lines: string[] = []
  let line = start + first
  for (const word of words) {
    if (line.length + 1 + word.length <= width) line += ` ${word}`
    else {
      lines.push(line)
      line = ' '.repeat(indent) + word
    }
  }
  return [...lines, line]
}

import { SECTIONS, takesEffect } from '../../../foundation/config/directives.ts'
import type { Spec } from '../../../foundation/config/spec.ts'
import { RESPCAST_VERSION } from '../../../foundation/base/version.ts'
import { CONNECTING, SHARED_FLAGS } from '../remote/syntax.ts'
import { GROUPS, type Command } from './command.ts'
import { flagEntry, synopsisOf, type Entry } from './help.ts'
import { COMMANDS, EXAMPLES } from './table.ts'

const SHARED_TITLE = 'CONNECTING TO A SERVER'

/**
 * The manual page respcast(1) in the language of man(7), made from the tables of commands and directives.
 *
 * @see https://man7.org/linux/man-pages/man7/man.7.html
 */
export function manPage(): string {
  return [
    `.TH RESPCAST 1 "" "respcast ${RESPCAST_VERSION}" "Respcast"`,
    '.SH NAME',
    'respcast \\- Redis Pub/Sub that browsers can join',
    '.SH SYNOPSIS',
    '.B respcast',
    '[\\fIfile\\fR] [\\fB\\-\\-\\fIdirective value\\fR ...]',
    '.br',
    '.B respcast',
    '\\fIcommand\\fR [\\fIargument\\fR ...] [\\fIfile\\fR] [\\fIflags\\fR]',
    '.SH DESCRIPTION',
    'Serves RESP2 and RESP3 over TCP, and RESP3 over WebSocket, with one access control list for both.',
    'Without a configuration file or a directive that configures access, it runs the development profile on the loopback interface.',
    '.PP',
    'Set a directive in the file as \\fIname value\\fR (the syntax of redis.conf), in the environment as',
    '\\fBRESPCAST_CONF_\\fINAME\\fR, or on the command line as \\fB\\-\\-\\fIname value\\fR. The command line overrides the environment, which overrides the file.',
    ...Object.entries(GROUPS).flatMap(([key, title]) => [
      `.SH ${title.toUpperCase()}`,
      ...COMMANDS.filter(({ group }) => group === key).flatMap(commandSection),
    ]),
    `.SH ${SHARED_TITLE}`,
    ...SHARED_FLAGS.map(flagEntry).flatMap(entry),
    ...CONNECTING.flatMap(paragraph),
    '.SH EXAMPLES',
    ...EXAMPLES.flatMap(entry),
    '.SH DIRECTIVES',
    ...SECTIONS.flatMap(({ title, table }) => section(title, Object.entries<Spec>(table))),
    '.SH SIGNALS',
    '.TP',
    '.B SIGTERM, SIGINT',
    'Drain connections if another gateway can take them, then exit. A second signal skips the drain.',
    '.TP',
    '.B SIGHUP',
    'Reload the configuration file, keys and certificates.',
    '.SH SEE ALSO',
    '.BR redis-cli (1),',
    '.BR valkey-cli (1)',
    '',
  ].join('\n')
}

/** The flags and notes that commands share have a section of their own. */
function commandSection(command: Command): string[] {
  const { summary, operands, flags, notes = [], examples = [] } = command
  const own = flags.filter((flag) => !SHARED_FLAGS.includes(flag))
  return [
    `.SS ${escaped(synopsisOf(command).join(' '))}`,
    escaped(summary),
    ...(own.length < flags.length ? [`See also ${SHARED_TITLE}.`] : []),
    ...operands.flatMap(({ term, text }) => entry([term, text])),
    ...own.map(flagEntry).flatMap(entry),
    ...notes.filter((note) => !CONNECTING.includes(note)).flatMap(paragraph),
    ...examples.flatMap((line) => paragraph(`Example: respcast ${line}`)),
  ]
}

function entry([term, text]: Entry): string[] {
  return ['.TP', `.B ${escaped(term)}`, escaped(text)]
}

function paragraph(text: string): string[] {
  return ['.PP', escaped(text.replaceAll(/\s+/g, ' '))]
}

/** Directives of a section that have an effect; nothing if there is none. */
function section(title: string, entries: readonly [string, Spec][]): string[] {
  const shown = entries.filter(([, spec]) => takesEffect(spec))
  if (shown.length === 0) return []
  return [
    `.SS ${escaped(title)}`,
    ...shown.flatMap(([name, spec]) => [
      '.TP',
      `.B ${escaped(name)}${spec.default === '' ? '' : ` \\fR(${escaped(spec.default)})`}`,
      escaped(spec.text.replaceAll('`', '')),
    ]),
  ]
}

/** Text that holds no request: no line begins with a control character, and a hyphen is a hyphen. */
function escaped(text: string): string {
  const safe = text.replaceAll('\\', '\\e').replaceAll('-', '\\-')
  return /^[.']/.test(safe) ? `\\&${safe}` : safe
}

import { SECTIONS, takesEffect } from '../../config/directives.ts'
import type { Spec } from '../../config/spec.ts'
import { RESPCAST_VERSION } from '../../base/version.ts'
import { COMMANDS, COMMON_FLAGS, EXAMPLES } from './help.ts'
import { REMOTE_COMMANDS, SHARED_FLAGS, type Flag } from '../remote/syntax.ts'
import { CONNECTING, flagText, synopsisOf } from '../remote/usage.ts'

/** The text of `--help`. */
export const USAGE = `Usage: respcast man

Prints the manual page. To read it: respcast man | man -l -
`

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
    '.B respcast \\-\\-check',
    '[\\fB\\-\\-strict\\fR] [\\fIfile\\fR] [\\fB\\-\\-\\fIdirective value\\fR ...]',
    '.br',
    '.B respcast',
    '\\fIcommand\\fR [\\fIargument\\fR ...] [\\fIfile\\fR] [\\fIflags\\fR]',
    '.SH DESCRIPTION',
    'Serves RESP2 and RESP3 over TCP, and RESP3 over WebSocket, with one access control list for both.',
    'Without a configuration file or a directive that configures access, it runs the development profile on the loopback interface.',
    '.PP',
    'Set a directive in the file as \\fIname value\\fR (the syntax of redis.conf), in the environment as',
    '\\fBRESPCAST_CONF_\\fINAME\\fR, or on the command line as \\fB\\-\\-\\fIname value\\fR. The command line overrides the environment, which overrides the file.',
    '.SH COMMANDS',
    ...COMMANDS.flatMap(([name, text]) => entry(name, text)),
    '.SH COMMANDS FOR A RUNNING SERVER',
    ...CONNECTING.split('\n').map((line) => escaped(line) || '.PP'),
    ...SHARED_FLAGS.flatMap(flagEntry),
    ...REMOTE_COMMANDS.flatMap((syntax) => [
      `.SS ${escaped(synopsisOf(syntax))}`,
      escaped(syntax.summary),
      ...syntax.operands.flatMap(({ name, text }) => entry(name, text)),
      ...syntax.flags.flatMap(flagEntry),
    ]),
    '.SH COMMON FLAGS',
    ...COMMON_FLAGS.flatMap(([flag, example, text]) => entry(`${flag} ${example}`, text)),
    '.SH EXAMPLES',
    ...EXAMPLES.flatMap(([command, text]) => entry(command, text)),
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

function entry(term: string, text: string): string[] {
  return ['.TP', `.B ${escaped(term)}`, escaped(text)]
}

function flagEntry(flag: Flag): string[] {
  return entry(flagText(flag), flag.text)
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

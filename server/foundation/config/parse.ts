import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { compileGlob } from '../../../shared/base/glob.ts'
import { splitWords } from '../../../shared/base/words.ts'
import { fromByteString, toByteString } from '../base/byte-string.ts'
import { RespcastError } from '../base/errors.ts'
import { decodeTextFile } from '../base/text-encoding.ts'
import { COMMENT_REMEDY, unquotedHashes } from './comments.ts'

/** An error repeats this much of its statement. */
const MAX_SHOWN = 1_000

/**
 * A configuration that cannot be used; `message` is one line: place, statement, error, remedy.
 *
 * `redis.conf:12: port abc: argument couldn't be parsed into an integer. Give a whole number from 0 to 65535.`
 */
export class ConfigError extends RespcastError {
  /** `file:line`, `command line` or the environment variable. */
  readonly where: string
  /** The directive as it was written; empty where none could be read. */
  readonly directive: string
  readonly reason: string
  readonly remedy: string

  /** @param others Further directives whose values can cause it. */
  constructor(
    where: string,
    shown: string,
    directive: string,
    reason: string,
    remedy: string,
    others: readonly string[] = [],
  ) {
    super(
      'ERR_CONFIG',
      oneLine(
        [where, shown.slice(0, MAX_SHOWN), `${reason}. ${remedy}`]
          .filter((part) => part !== '')
          .join(': '),
      ),
      { directives: [directive, ...others] },
    )
    this.name = 'ConfigError'
    this.where = where
    this.directive = directive
    this.reason = reason
    this.remedy = remedy
  }
}

/** Text of a message in which control characters cannot end the line or reach a terminal: `\x00`. */
function oneLine(text: string): string {
  return text.replace(
    /[\0-\x1f\x7f-\x9f]/g,
    (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`,
  )
}

/** Kinds of sources of a value. */
export type SourceKind =
  | 'default'
  | 'file'
  | 'environment'
  | 'command-line'
  | 'option'
  | 'platform'
  | 'config-set'

/** One directive as written. Texts are byte strings. */
export interface Statement {
  /** As written, in its own case. */
  readonly name: string
  /** The words after the name. */
  readonly words: readonly string[]
  /** Positions of the words that may start a comment. */
  readonly hashes: readonly number[]
  /** The whole statement, for messages. */
  readonly text: string
  readonly kind: SourceKind
  /** Its place, for people: `file:line`, `command line`, the environment variable. */
  readonly where: string
}

/** The longest line. */
export const MAX_LINE_BYTES = 2 ** 20

/** CONFIG REWRITE writes all rules of a user into one line. */
const MAX_USER_LINE_BYTES = 16 * 2 ** 20

/** Files may include each other this deep. */
const MAX_DEPTH = 16

/**
 * Reads a file in redis.conf syntax, each `include` replaced by the statements of its files.
 *
 * As in Redis a path of `include` is relative to `cwd`, not to the file, and a glob may match nothing.
 *
 * @param path Path of the file, relative to `cwd`; `-` is standard input.
 * @param where The place that names the file, for errors.
 * @throws {ConfigError} A file cannot be read, quotes are unbalanced, or nested includes.
 */
export function readConfigFile(path: string, cwd: string, where = 'command line'): Statement[] {
  return readFile(path, cwd, [], (reason) => {
    throw new ConfigError(
      where,
      path,
      '',
      reason,
      'Check the path and permissions of the configuration file.',
    )
  })
}

/**
 * Splits the text of one file into statements, `include` among them.
 *
 * @param text Byte string.
 * @param name Name of the file, for messages.
 * @throws {ConfigError} Quotes are unbalanced, or a line is too long.
 */
export function parseConfig(text: string, name: string): Statement[] {
  const statements: Statement[] = []
  text.split('\n').forEach((raw, index) => {
    const where = `${name}:${index + 1}`
    const most = raw.startsWith('user ') ? MAX_USER_LINE_BYTES : MAX_LINE_BYTES
    if (raw.length > most) {
      const remedy = most === MAX_LINE_BYTES ? 'Shorten it.' : 'Move the users to an aclfile.'
      throw new ConfigError(where, '', '', `the line is longer than ${most / 2 ** 20} MiB`, remedy)
    }
    const line = raw.replace(/^[ \t\r]+|(?<![ \t\r])[ \t\r]+$/g, '')
    if (line === '' || line.startsWith('#')) return
    const words = splitWords(line)
    if (!words) {
      // The line may hold a secret: the text before the quote is enough.
      const shown = line.split(/["' \t]/, 1)[0] as string
      throw new ConfigError(
        where,
        `${shown} ...`,
        shown,
        'unbalanced quotes in configuration line',
        /\s#/.test(line)
          ? `Close each quote. ${COMMENT_REMEDY}`
          : 'Close each quote, and follow it with a space or the end of the line.',
      )
    }
    const [directive, ...rest] = words
    if (directive !== undefined) {
      const hashes = unquotedHashes(line).map((at) => at - 1)
      statements.push({ name: directive, words: rest, hashes, text: line, kind: 'file', where })
    }
  })
  return statements
}

function readFile(
  path: string,
  cwd: string,
  open: readonly string[],
  fail: (reason: string) => never,
): Statement[] {
  const absolute = path === '-' ? path : resolve(cwd, path)
  if (open.includes(absolute)) fail('the file includes itself')
  if (open.length >= MAX_DEPTH) fail(`more than ${MAX_DEPTH} nested includes`)
  let bytes: Buffer
  try {
    bytes = readFileSync(absolute === '-' ? 0 : absolute)
  } catch (error) {
    fail(`cannot read the file: ${(error as NodeJS.ErrnoException).code ?? String(error)}`)
  }
  const name = path === '-' ? 'standard input' : path
  return expandIncludes(parseConfig(decodeTextFile(bytes, name), name), cwd, [...open, absolute])
}

/**
 * Replaces each `include` by the statements of its files.
 *
 * @param open Absolute paths of the files that are being read.
 * @throws {ConfigError} As {@link readConfigFile}.
 */
export function expandIncludes(
  statements: readonly Statement[],
  cwd: string,
  open: readonly string[] = [],
): Statement[] {
  return statements.flatMap((statement) =>
    statement.name.toLowerCase() === 'include' && statement.words.length === 1
      ? readIncluded(statement, cwd, open)
      : [statement],
  )
}

function readIncluded(statement: Statement, cwd: string, open: readonly string[]): Statement[] {
  const path = fromByteString(statement.words[0] as string)
  return expandGlob(path, cwd).flatMap((match) =>
    readFile(match, cwd, open, (reason) => {
      const remedy =
        'Check the permissions and the path, which is relative to the startup directory.'
      throw new ConfigError(statement.where, statement.text, statement.name, reason, remedy)
    }),
  )
}

const SPECIAL = /[*?[]/

/**
 * Lists the files that a path with wildcards stands for, sorted, as glob(3) does for `include`: a wildcard does not
 * cross a `/`, and a leading dot has to be written. A path without wildcards is returned unchanged.
 *
 * @param path Path, absolute or relative to `cwd`; results keep that form.
 */
function expandGlob(path: string, cwd: string): string[] {
  if (!SPECIAL.test(path)) return [path]
  let found = [path.startsWith('/') ? '/' : '']
  for (const segment of path.split('/').filter((part) => part !== '')) {
    found = SPECIAL.test(segment)
      ? found.flatMap((folder) =>
          namesIn(resolve(cwd, folder), segment).map((name) => join(folder, name)),
        )
      : found.map((folder) => join(folder, segment))
  }
  return found
}

function namesIn(folder: string, segment: string): string[] {
  const glob = compileGlob(toByteString(segment))
  let names: string[]
  try {
    names = readdirSync(folder)
  } catch {
    return []
  }
  return names
    .filter(
      (name) =>
        (segment.startsWith('.') || !name.startsWith('.')) && glob.matches(toByteString(name)),
    )
    .toSorted()
}

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import {
  DIRECTIVES,
  takesEffect,
  type Directive,
} from '../../../../server/foundation/config/directives.ts'
import {
  loadConfig,
  loadSources,
  type LoadedConfig,
} from '../../../../server/foundation/config/load.ts'
import {
  optionStatements,
  type DirectiveValue,
} from '../../../../server/foundation/config/options.ts'
import { defaultSetting } from '../../../../server/foundation/config/settings.ts'
import type { DirectiveType } from '../../../../server/foundation/config/spec.ts'
import { Config } from '../../../../server/foundation/config/store.ts'
import { valueWarnings } from '../../../../server/foundation/config/warnings/value-warnings.ts'
import { parseValue } from '../../../../server/foundation/config/values.ts'
import { folderWith } from '../../../support/folder.ts'
import { VARIABLES } from '../../../support/platform/variables.ts'
import { variants } from '../../../support/variants.ts'

type Words = readonly string[]

const split = (...lines: string[]): Words[] => lines.map((line) => line.split(' '))
const single = (...words: (string | bigint | number)[]): Words[] => words.map((word) => [`${word}`])

/** Values of each type, as words. A directive is tested with those that it accepts, and must accept at least one. */
const CANDIDATES: Readonly<Record<DirectiveType, (directive: Directive) => Words[]>> = {
  boolean: () => single('yes', 'no'),
  integer: ({ range = [] }) => single(...range),
  seconds: ({ range = [] }) => single(...range),
  octal: () => single('750'),
  memory: ({ range = [] }) => single('2mb', ...range),
  'memory-or-percent': () => single('2mb', '5%'),
  enumeration: ({ values = [] }) => single(...values),
  flags: ({ values = [] }) => [values.slice(-1), values.slice(-2)],
  // à ends in the byte 0xA0, which JavaScript counts as white space.
  string: (directive) =>
    single(
      '/a/b',
      'postgres://app@db/app',
      'voilà',
      'two words',
      'KEA',
      '2',
      'replicas 1',
      '',
      directive.default,
    ),
  list: (directive) =>
    split(
      ...['one voilà', '10.0.0.1 10.0.0.2', 'https://a.example https://b.example', '60 1'],
      ...['members sessions', 'ES256 RS256', 'TLSv1.2 TLSv1.3', '1 2 3', directive.default],
    ),
  'buffer-limits': () => split('pubsub 2mb 1mb 5', 'normal 1 2 3 websocket 4kb 5 6'),
  lines: () =>
    split(
      ...['room:*', 'voilà', 'room:* count 5 sender yes', 'ann on >secret &room:*', 'CONFIG other'],
      ...['shop audience one two', 'shop leeway 7', 'rejson.so', 'room:* http://localhost/a'],
    ),
}

/** The loader expands `include`, so it has no value. Its path names the file that holds the value. */
const INCLUDED = { name: 'timeout', text: 'timeout 7\n' }

/** Text that needs no warning about stray characters: the token's reader trims it, and any character can be a separator. */
const NEVER_REPORTED = ['metrics-token', 'placeholder-separators']

function samplesOf(directive: Directive): Words[] {
  if (directive.name === 'include') return single('voilà.conf')
  const accepts = (words: Words): boolean => !('reason' in parseValue(directive, words))
  const samples = CANDIDATES[directive.type](directive).filter(accepts)
  return [...new Map(samples.map((words) => [words.join(' '), words])).values()]
}

interface Form {
  readonly label: string
  readonly load: () => LoadedConfig
  /** Free text is used byte for byte, so this form may give a warning instead of the same value. */
  readonly isVerbatim?: boolean
}

/** The ways to write one value. The first is the reference. */
function formsOf(directive: Directive, words: Words, cwd: string): Form[] {
  const { name, type, aliases = [] } = directive
  const text = words.join(' ')
  const isText = type === 'string'
  const isSeveral = ['list', 'flags', 'buffer-limits', 'lines'].includes(type)
  const hasKeywords = !isText && type !== 'list' && type !== 'lines'
  const plain = words.map((word) => (/^\S+$/.test(word) ? word : `"${word}"`)).join(' ')
  const each = (quote: string): string[] => words.map((word) => quote + word + quote)
  const variable = `RESPCAST_CONF_${name.toUpperCase().replaceAll('-', '_')}`
  // Only `platform yes` reads these variables.
  const none = { env: VARIABLES, cwd }

  const file = (content: string, encoding: BufferEncoding = 'utf8'): Form => ({
    label: `${encoding} file ${JSON.stringify(content)}`,
    load: () => {
      // ext4 flushes a file that is overwritten, which costs more than loading it.
      rmSync(join(cwd, 'a.conf'), { force: true })
      writeFileSync(join(cwd, 'a.conf'), content, encoding)
      return loadConfig({ ...none, argv: ['a.conf'] })
    },
  })
  const flag = (args: Words, written = name): Form[] =>
    directive.secret
      ? []
      : [
          {
            label: `flag --${written} ${JSON.stringify(args)}`,
            load: () => loadConfig({ ...none, argv: [`--${written}`, ...args] }),
          },
        ]
  const env = (value: string, written = variable): Form => ({
    label: `${written}=${JSON.stringify(value)}`,
    load: () => loadConfig({ cwd, argv: [], env: { ...VARIABLES, [written]: value } }),
  })
  const option = (value: DirectiveValue, written = name): Form => ({
    label: `option ${written}: ${typeof value} ${Array.isArray(value) ? JSON.stringify(value) : String(value)}`,
    load: () =>
      loadSources({ ...none, file: undefined, statements: optionStatements({ [written]: value }) }),
  })
  const raw = (value: string): Form[] => [env(value), ...flag([value]), option(value)]
  const typed = words.map((word) => {
    if (/^(yes|no)$/.test(word) && !isText) return word === 'yes'
    if (!/^(0|-?[1-9]\d*)$/.test(word)) return word
    return Number.isSafeInteger(Number(word)) ? Number(word) : BigInt(word)
  })
  const kept = [`"${text}"`, `'${text}'`, `${text}\r`, ` ${text} `, `\ufeff${text}`]

  return [
    file(`${name} ${plain}\n`),
    file(`${name} ${each('"').join(' ')}`),
    file(`${name} ${each("'").join(' ')}\n`),
    file(`${name} "${text}"\n`),
    file(`  ${name.toUpperCase()}\t${plain}  \n`),
    file(`\ufeff${name} ${plain}\r\n\r\n`),
    file(`\ufeff# Comment\r\n${name} ${plain}\r\n`, 'utf16le'),
    ...aliases.flatMap((alias) => [
      file(`${alias} ${plain}`),
      ...flag(words, alias),
      option(text, alias),
    ]),
    ...raw(text),
    ...flag(words),
    ...flag(words, name.toUpperCase()),
    env(text, `RESPCAST_CONF_${name.replaceAll('-', '_')}`),
    option(text, name.toUpperCase()),
    option(words),
    option([words]),
    ...(typed.some((word) => typeof word === 'bigint') ? [] : [option(typed), option([typed])]),
    ...(typed.length === 1 ? [option(typed[0])] : []),
    ...(text === '' ? [] : kept.flatMap(raw)).map((form) => ({ ...form, isVerbatim: isText })),
    ...(hasKeywords ? [file(`${name} ${plain.toUpperCase()}`), ...raw(text.toUpperCase())] : []),
    ...(isSeveral && text !== ''
      ? [...raw(each('"').join(' ')), ...flag(each('"')), ...raw(words.join(' \t'))]
      : []),
    ...(type === 'lines' ? [option([text])] : []),
    ...(directive.phrase && text !== ''
      ? [file(`${name} ${text}`), ...flag(text.split(' ')), option(text.split(' '))]
      : []),
  ]
}

/** The value that a form gives, or its error. */
function outcomeOf(directive: Directive, { load, isVerbatim }: Form, expected?: unknown): unknown {
  try {
    const loaded = load()
    const name = directive.name === 'include' ? INCLUDED.name : directive.name
    const value = loaded.settings.get(name)?.value
    if (!isVerbatim || value === expected) return value
    // A directive without effect is reported as such.
    const isReported =
      !takesEffect(directive) ||
      NEVER_REPORTED.includes(name) ||
      valueWarnings(new Config(loaded)).some((warning) => warning.directive === name)
    return isReported ? expected : value
  } catch (error) {
    return String(error)
  }
}

describe('every source gives the same value', () => {
  test.each(
    variants(
      DIRECTIVES.map((directive) => [directive.name, directive] as const),
      ([, { type }], at) =>
        DIRECTIVES.findIndex((each) => each.type === type) === at || at % 10 === 0,
    ),
  )('of %s', (name, directive) => {
    const cwd = folderWith({ 'voilà.conf': INCLUDED.text })
    const samples = samplesOf(directive)
    const isDefault = (words: Words): boolean => words.join(' ') === defaultSetting(directive).text
    // The default proves nothing, but a directive that rejects what it cannot honor may accept nothing else.
    const telling = samples.filter((words) => directive.closes !== undefined || !isDefault(words))
    expect(telling, `add a value that ${name} accepts to CANDIDATES`).not.toEqual([])
    for (const words of samples) {
      const [reference, ...forms] = formsOf(directive, words, cwd) as [Form, ...Form[]]
      expect(reference.load).not.toThrow()
      const expected = outcomeOf(directive, reference)
      const outcomes = forms.map((form) => [form.label, outcomeOf(directive, form, expected)])
      expect(outcomes).toEqual(forms.map(({ label }) => [label, expected]))
    }
  })
})

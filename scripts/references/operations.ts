import { isDeepStrictEqual } from 'node:util'
import { findSyntax } from '../../server/host/cli/remote/syntax.ts'
import { COMMON_ERRORS, ERROR } from '../../shared/operations/error.ts'
import type { JsonSchema } from '../../shared/operations/schema.ts'
import { OPERATION_NAMES, operationOf, type OperationName } from '../../shared/operations/table.ts'
import { withGenerated } from './generated.ts'
import { formatSamples } from './samples.ts'

type Row = readonly string[]

/** A row that this many operations have is printed once, before their entries. */
const SHARED_FROM = 3

/** One of the tables that each operation has. */
interface Part {
  readonly titles: Row
  /** The name of the rows that several operations have. */
  readonly shared: string
  readonly verb: string
  readonly rowsOf: (name: OperationName) => Row[]
  /** Whether a row stays in its entry, however many operations have it. */
  staysInEntry?(row: Row): boolean
}

const PARTS: readonly Part[] = [
  {
    titles: ['Argument', 'Type', 'Meaning'],
    shared: 'shared arguments',
    verb: 'takes',
    rowsOf: (name) => fieldsOf(name, 'input'),
    staysInEntry: ([field = '']) => !field.includes('?'),
  },
  {
    titles: ['Result', 'Type', 'Meaning'],
    shared: 'shared results',
    verb: 'returns',
    rowsOf: (name) => fieldsOf(name, 'result'),
  },
  {
    titles: ['Error', 'Cause'],
    shared: 'shared errors',
    verb: 'can fail with',
    rowsOf: (name) => errorsOf(operationOf(name).errors),
  },
]

/** The text of docs/reference/backend.md with current entries between its markers. */
export async function withOperations(page: string): Promise<string> {
  const index = OPERATION_NAMES.map((name) => [linkTo(name), escaped(operationOf(name).summary)])
  const parts = [
    tableOf(['Operation', 'Purpose'], index),
    '### Common errors',
    'Any operation can fail with these codes, and with those of [the library](#errors). The [HTTP API](http.md#backend-api) lists their statuses, and the codes of its own limits.',
    tableOf(['Error', 'Cause'], errorsOf(COMMON_ERRORS)),
    'The response then has the object `error`:',
    tableOf(['Field', 'Type', 'Meaning'], rowsOf(ERROR)),
    '### Shared fields and errors',
    'Several operations have these. Each entry below names those that it has.',
    ...PARTS.map((part) => tableOf(part.titles, sharedRowsOf(part))),
    ...OPERATION_NAMES.flatMap(entryOf),
  ]
  const { text } = await formatSamples(parts.join('\n\n'))
  return withGenerated(page, 'shared/operations', text)
}

function entryOf(name: OperationName): string[] {
  const { summary, positional, commands, example, exampleResult } = operationOf(name)
  const uses = [
    `- Method: \`${name}(${[...positional, 'options?'].join(', ')})\``,
    `- Command: \`respcast ${findSyntax(name)?.examples?.[0]}\``,
    `- ACL rules: \`${commands.map((command) => `+${command}`).join(' ')}\``,
  ]
  return [
    `### ${name}`,
    escaped(summary),
    uses.join('\n'),
    ...PARTS.flatMap((part) => partOf(name, part)),
    `Example request to \`POST /api/${name}\`:`,
    jsonOf(example),
    'Response:',
    jsonOf(exampleResult),
  ]
}

/** An operation's own rows as a table, and a sentence that names its shared ones. */
function partOf(name: OperationName, part: Part): string[] {
  const sharedKeys = new Set(sharedRowsOf(part).map(String))
  const { own, shared } = Object.groupBy(part.rowsOf(name), (row) =>
    sharedKeys.has(String(row)) ? 'shared' : 'own',
  )
  const table = own ? [tableOf(part.titles, own)] : []
  if (!shared) return table

  const names = new Intl.ListFormat('en-GB').format(shared.map(([field = '']) => field))
  const noun = shared.length === 1 ? part.shared.slice(0, -1) : part.shared
  const link = `[${noun}](#shared-fields-and-errors)`
  return [...table, `It ${part.verb} the ${link} ${names}${own ? ' too' : ''}.`]
}

function sharedRowsOf(part: Part): Row[] {
  const rows = OPERATION_NAMES.flatMap(part.rowsOf).filter((row) => !part.staysInEntry?.(row))
  return [...Map.groupBy(rows, String).values()]
    .filter((copies) => copies.length >= SHARED_FROM)
    .flatMap((copies) => copies.slice(0, 1))
}

function errorsOf(errors: Readonly<Record<string, string>>): Row[] {
  return Object.entries(errors).map(([code, cause]) => [`\`${code}\``, escaped(cause)])
}

/** The rows of an operation's arguments or result. A list whose items an earlier operation has described links to that one. */
function fieldsOf(name: OperationName, side: 'input' | 'result'): Row[] {
  const { properties = {}, required = [] } = operationOf(name)[side]
  return Object.entries(properties).flatMap(([field, schema]) => {
    const rows = rowsOf({ properties: { [field]: schema }, required })
    const first = OPERATION_NAMES.find((other) =>
      isDeepStrictEqual(operationOf(other)[side].properties?.[field]?.items, schema.items),
    )
    if (!schema.items?.properties || !first || first === name) return rows

    const [path = '', type = '', meaning = ''] = rows[0] ?? []
    return [[path, type, `${meaning} Each has the same fields as in ${linkTo(first)}.`]]
  })
}

function linkTo(name: OperationName): string {
  return `[\`${name}\`](#${name.toLowerCase()})`
}

/** A row for each field, and for each field of a field. */
function rowsOf({ properties = {}, required = [] }: JsonSchema, parent = ''): Row[] {
  return Object.entries(properties).flatMap(([name, field]) => {
    const path = parent + name
    if (field.description === undefined) throw new Error(`the field ${path} needs a description`)
    return [
      [
        `\`${path}${required.includes(name) ? '' : '?'}\``,
        typeOf(field),
        escaped(field.description),
      ],
      ...rowsOf(field.items ?? {}, `${path}[].`),
      ...rowsOf(field, `${path}.`),
    ]
  })
}

function typeOf(schema: JsonSchema): string {
  const { type = 'any', minimum, maximum = Infinity, maxItems, maxProperties = maxItems } = schema
  if (schema.enum) return schema.enum.map((word) => `\`${word}\``).join(', ')
  // Larger bounds only catch a wrong unit.
  if (maximum < 1e6) return `integer, ${minimum} to ${maximum}`
  return [type].flat().join(' or ') + (maxProperties ? ` of up to ${maxProperties}` : '')
}

function tableOf(titles: Row, rows: readonly Row[]): string {
  const lineOf = (cells: Row): string => `| ${cells.join(' | ')} |`
  return [lineOf(titles), `${'|---'.repeat(titles.length)}|`, ...rows.map(lineOf)].join('\n')
}

function jsonOf(value: unknown): string {
  return `\`\`\`json\n${JSON.stringify(value)}\n\`\`\``
}

function escaped(text: string): string {
  return text.replaceAll('*', '\\*')
}

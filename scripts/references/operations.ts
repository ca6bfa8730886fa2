import { findSyntax } from '../../server/host/cli/remote/syntax.ts'
import { COMMON_ERRORS, ERROR } from '../../shared/operations/error.ts'
import type { JsonSchema } from '../../shared/operations/schema.ts'
import { OPERATION_NAMES, operationOf, type OperationName } from '../../shared/operations/table.ts'
import { withGenerated } from './generated.ts'
import { formatSamples } from './samples.ts'

type Row = readonly string[]

/** The text of docs/reference/backend.md with current entries between its markers. */
export async function withOperations(page: string): Promise<string> {
  const index = OPERATION_NAMES.map((name) => [
    `[\`${name}\`](#${name.toLowerCase()})`,
    escaped(operationOf(name).summary),
  ])
  const parts = [
    tableOf(['Operation', 'Purpose'], index),
    '### Common errors',
    'Any operation can fail with these codes, and with those of [the library](#errors). The [HTTP API](http.md#backend-api) lists their statuses, and the codes of its own limits.',
    errorsOf(COMMON_ERRORS),
    'The response then has the object `error`:',
    fieldsOf('Field', ERROR),
    ...OPERATION_NAMES.flatMap(entryOf),
  ]
  const { text } = await formatSamples(parts.join('\n\n'))
  return withGenerated(page, 'shared/operations', text)
}

function entryOf(name: OperationName): string[] {
  const { summary, positional, commands, input, result, errors, example, exampleResult } =
    operationOf(name)
  const uses = [
    `- Method: \`${name}(${[...positional, 'options?'].join(', ')})\``,
    `- Command: \`respcast ${findSyntax(name)?.examples?.[0]}\``,
    `- ACL rules: \`${commands.map((command) => `+${command}`).join(' ')}\``,
  ]
  return [
    `### ${name}`,
    escaped(summary),
    uses.join('\n'),
    fieldsOf('Argument', input),
    fieldsOf('Result', result),
    ...(Object.keys(errors).length > 0
      ? ['It can fail with the [common errors](#common-errors), and with these:', errorsOf(errors)]
      : ['It can fail with the [common errors](#common-errors).']),
    `Example request to \`POST /api/${name}\`:`,
    jsonOf(example),
    'Response:',
    jsonOf(exampleResult),
  ]
}

function errorsOf(errors: Readonly<Record<string, string>>): string {
  const rows = Object.entries(errors).map(([code, cause]) => [`\`${code}\``, escaped(cause)])
  return tableOf(['Error', 'Cause'], rows)
}

function fieldsOf(title: string, schema: JsonSchema): string {
  return tableOf([title, 'Type', 'Meaning'], rowsOf(schema))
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

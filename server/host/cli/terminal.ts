// Formats text from users, so that it cannot control a terminal or forge a line.

import type { Display } from '../../../shared/operations/operation.ts'
import { escapeInvisible } from '../../../shared/base/words.ts'
import { visibleJson } from '../../foundation/base/visible-json.ts'

/** A longer cell shifts its own row, instead of padding all others. */
const MAX_COLUMN_WIDTH = 60

/** Escapes each text, and ends it with a line break. */
export function linesText(lines: readonly string[]): string {
  return lines.map((line) => `${escapeInvisible(line)}\n`).join('')
}

/** JSON with a final line break. */
export function jsonText(value: object, indent?: number): string {
  return `${visibleJson(JSON.stringify(value, null, indent))}\n`
}

/** A table without its empty columns, and then the sentence. */
export function displayText({ rows = [], text }: Display): string {
  const columns = Object.keys(rows[0] ?? {}).flatMap((title) => {
    const values = rows.map((row) => escapeInvisible(String(row[title] ?? '')))
    if (values.every((value) => value === '')) return []
    const cells = [title.toUpperCase(), ...values]
    const widest = cells.reduce((most, { length }) => Math.max(most, length), 0)
    return [{ cells, width: Math.min(widest, MAX_COLUMN_WIDTH) }]
  })
  const table = (columns[0]?.cells ?? []).map((_, at) =>
    columns
      .map(({ cells, width }) => cells[at]?.padEnd(width))
      .join('  ')
      .trimEnd(),
  )
  return linesText(text === undefined ? table : [...table, text])
}

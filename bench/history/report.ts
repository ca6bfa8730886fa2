/** The results of a scenario: rows of named values. A value's name includes its unit. */
export type Report = Readonly<Record<string, Readonly<Record<string, number>>>>

/** Applies `--scale` to a count or a duration. */
export function scaled(count: number, scale: number): number {
  return Math.ceil(count * scale)
}

/** Formats a report with one indented line for each row. */
export function formatReport(report: Report): string {
  const lines = Object.entries(report).map(([row, values]) => {
    const cells = Object.entries(values).map(([name, value]) => `${name} ${format(value)}`)
    return `  ${row.padEnd(24)} ${cells.join('   ')}\n`
  })
  return lines.join('')
}

/** Flattens a report to the shape that `--json` writes. */
export function valuesOf(report: Report): Record<string, readonly number[]> {
  return Object.fromEntries(
    Object.entries(report).flatMap(([row, values]) =>
      Object.entries(values).map(([name, value]) => [`${row}: ${name}`, [value]]),
    ),
  )
}

function format(value: number): string {
  return value.toLocaleString('en-US', { maximumFractionDigits: value < 1_000 ? 3 : 0 })
}

import { MEASUREMENT_GROUPS, MEASUREMENTS } from '../../server/commands/stats/measurements/all.ts'
import { infoFieldsOf } from '../../server/commands/stats/measurements/info-fields.ts'
import type { Measurement } from '../../server/commands/stats/measurements/measurement.ts'
import { noticeOf, withGenerated } from './generated.ts'

const SOURCE = 'server/commands/stats/measurements'

/** The text of docs/reference/metrics.md with current tables between its markers. */
export function withMetricTables(page: string): string {
  const tables = Object.entries(MEASUREMENT_GROUPS).map(([title, measurements]) =>
    [
      `## ${title}\n`,
      '| Metric | Type | Meaning |',
      '|---|---|---|',
      ...measurements.map(row),
    ].join('\n'),
  )
  return withGenerated(page, SOURCE, tables.join('\n\n'))
}

function row(measurement: Measurement): string {
  const { metric, labels, type, help, details } = measurement
  const series = labels ? `${metric}{${labels.join(', ')}}` : metric
  const fields = infoFieldsOf(measurement)
    .map(({ name }) => `\`${name}\``)
    .join(', ')
  const meaning = [help, details, fields && `INFO: ${fields}`].filter(Boolean).join(' ')
  return `| \`${series}\` | ${type} | ${meaning} |`
}

/** The module that gives the console, which cannot import the server, the names of the INFO fields. */
export function measuredFieldsModule(): string {
  const names = MEASUREMENTS.flatMap(infoFieldsOf).map(({ name }) => `  | '${name}'\n`)
  return `// ${noticeOf(SOURCE)}\n\nexport type MeasuredField =\n${names.join('')}`
}

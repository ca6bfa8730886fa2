import { MEASUREMENT_GROUPS, MEASUREMENTS } from '../../server/stats/measurements/all.ts'
import { infoFieldsOf } from '../../server/stats/measurements/info-fields.ts'
import type { Measurement } from '../../server/stats/measurements/measurement.ts'

const SOURCE = 'Generated from server/stats/measurements by `npm run references`.'
const START = `<!-- ${SOURCE} -->`
const END = '<!-- End of the generated tables. -->'

/** The text of docs/metrics.md with current tables between its markers. */
export function withMetricTables(page: string): string {
  const [start, end] = [page.indexOf(START), page.indexOf(END)]
  if (start < 0 || end < start) throw new Error(`docs/metrics.md needs ${START} and then ${END}`)
  const tables = Object.entries(MEASUREMENT_GROUPS).map(([title, measurements]) =>
    [
      `### ${title}\n`,
      '| Metric | Type | Meaning |',
      '|---|---|---|',
      ...measurements.map(row),
    ].join('\n'),
  )
  return [page.slice(0, start) + START, ...tables, page.slice(end)].join('\n\n')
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
  return `// ${SOURCE}\n\nexport type MeasuredField =\n${names.join('')}`
}

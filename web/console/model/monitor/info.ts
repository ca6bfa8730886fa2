import type { MeasuredField } from './measured-fields.ts'

/** Fields that are listed as `name0`, `name1` and so on. */
type ListField =
  | `${'respcast' | 'upstream' | 'history' | 'presence'}_problem`
  | 'upstream_link'
  | 'history_recorder'
  | 'hook'

/** The fields of INFO that the console reads: every measurement, and these, which have no metric. */
export type FieldName =
  | MeasuredField
  | `${ListField}${number}`
  | 'process_id'
  | 'redis_version'
  | 'respcast_ready'
  | 'respcast_version'
  | 'run_id'
  | 'server_time_usec'
  | 'upstream'
  | 'uptime_in_seconds'
  | 'used_cpu_sys'
  | 'used_cpu_user'
  | 'used_memory_human'
  | 'used_memory_rss_human'

/** One gateway's INFO. Which fields it has depends on its configuration. */
export type Fields = Pick<ReadonlyMap<FieldName, string>, 'get' | 'has'>

/** A section of INFO: its title, and its fields in order. */
export interface InfoSection {
  readonly title: string
  readonly fields: readonly (readonly [name: string, value: string])[]
}

/** Reads the reply of INFO. */
export function parseInfo(text: string): readonly InfoSection[] {
  const sections: { title: string; fields: [string, string][] }[] = []
  for (const line of text.split(/\r?\n/)) {
    if (line.startsWith('# ')) {
      sections.push({ title: line.slice(2), fields: [] })
      continue
    }
    const colon = line.indexOf(':')
    if (colon > 0) sections.at(-1)?.fields.push([line.slice(0, colon), line.slice(colon + 1)])
  }
  return sections
}

/** All fields of INFO by name; names are unique over sections. */
export function infoFields(sections: readonly InfoSection[]): Fields {
  return new Map(sections.flatMap(({ fields }) => fields))
}

/** `name0`, `name1` and so on. */
export function numbered(fields: Fields, name: ListField): string[] {
  const values: string[] = []
  for (;;) {
    const value = fields.get(`${name}${values.length}`)
    if (value === undefined) return values
    values.push(value)
  }
}

/** The reasons of a gateway's `/readyz`, from INFO server. */
export function readinessProblems(fields: Fields): readonly string[] {
  return numbered(fields, 'respcast_problem')
}

/** CPU use between two readings of INFO, where 100 is one core; undefined unless both are of one process. */
export function cpuPercent(before: Fields, after: Fields): number | undefined {
  const growth = (name: FieldName): number => Number(after.get(name)) - Number(before.get(name))
  const seconds = growth('server_time_usec') / 1e6
  if (before.get('run_id') !== after.get('run_id') || !(seconds > 0)) return undefined
  return Math.round((100 * (growth('used_cpu_sys') + growth('used_cpu_user'))) / seconds)
}

import type { InfoFields } from '../process-facts.ts'
import { MEASUREMENTS, type MeasuredField } from './all.ts'
import type { InfoField, Measured, Measurement } from './measurement.ts'
import { total } from './values.ts'

/** In a layout: the section's measurements that it does not name, in the order of their declarations. */
export const OTHER_MEASUREMENTS = Symbol('other measurements')

/**
 * The order of a section of INFO. A pair is a field that has no metric, and a name alone places a measurement. A new measurement needs no
 * entry: it goes to {@link OTHER_MEASUREMENTS}, or else to the end.
 */
export type InfoLayout = readonly (InfoFields[number] | MeasuredField | typeof OTHER_MEASUREMENTS)[]

export function infoFieldsOf({ info = [] }: Measurement): readonly InfoField[] {
  return [info].flat()
}

const FIELDS = MEASUREMENTS.flatMap((measurement) =>
  infoFieldsOf(measurement).map((field) => ({ measurement, field })),
)

/** Reads the measurements of a section into its layout. */
export function fillLayout(server: Measured, section: string, layout: InfoLayout): InfoFields {
  const measured = FIELDS.flatMap(({ measurement, field }) => {
    const value = field.section === section ? readField(server, measurement, field) : undefined
    return value === undefined ? [] : [[field.name, value] as const]
  })
  const named = new Set<string>(layout.filter((entry) => typeof entry === 'string'))
  const entries: InfoLayout = layout.includes(OTHER_MEASUREMENTS)
    ? layout
    : [...layout, OTHER_MEASUREMENTS]
  return entries.flatMap((entry) => {
    if (entry === OTHER_MEASUREMENTS) return measured.filter(([name]) => !named.has(name))
    return typeof entry === 'string' ? measured.filter(([name]) => name === entry) : [entry]
  })
}

function readField(
  server: Measured,
  measurement: Measurement,
  { only, format = Number, read }: InfoField,
): string | number | undefined {
  if (read || 'readCensus' in measurement) return read?.(server)
  const reading = measurement.read(server)
  if (reading === undefined) return undefined
  if (typeof reading === 'number') return format(reading)
  const samples = reading.filter(
    ({ labels, part }) =>
      only === undefined || only === part || Object.values(labels).includes(only),
  )
  return format(total(samples.map(({ value }) => value)))
}

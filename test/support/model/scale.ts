const asked = process.env['RESPCAST_PROPERTY_SCALE'] ?? '1'
if (!/^[1-9]\d*$/.test(asked)) {
  throw new TypeError(`RESPCAST_PROPERTY_SCALE is "${asked}", expected a positive integer`)
}

/** The number of runs of a costly property: `short` for each change, and a multiple of it in the release tier. */
export function scaled(short: number): number {
  return short * Number(asked)
}

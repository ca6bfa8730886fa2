// The gate tests each feature in one setup. `RESPCAST_VARIANTS=all`, as in .ci/release, adds the other setups.
import { test } from 'vitest'

const asked = process.env['RESPCAST_VARIANTS']
if (asked && asked !== 'all') throw new TypeError(`RESPCAST_VARIANTS is "${asked}", expected all`)

export const RUNS_ALL_VARIANTS = asked === 'all'

/** The rows of a table to run. @param isInGate Selects the gate's rows; the first by default. */
export function variants<Row>(
  rows: readonly Row[],
  isInGate = (_row: Row, at: number): boolean => at === 0,
): readonly Row[] {
  const selected = rows.filter(isInGate)
  if (selected.length === 0) throw new Error('The gate would run no row of this table')
  return RUNS_ALL_VARIANTS ? rows : selected
}

const leaveOut = (): void => {}

/** In place of `test`, for a slow variant of what another test shows in the gate. */
export const variant = RUNS_ALL_VARIANTS ? test : Object.assign(leaveOut, { each: () => leaveOut })

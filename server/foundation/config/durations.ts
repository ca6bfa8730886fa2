import type { Bound } from './spec.ts'

/** Spellings of each unit of time, and its length in microseconds. The micro signs are UTF-8 bytes. */
const UNITS: readonly (readonly [RegExp, number])[] = [
  [/^((u|\xc2\xb5|\xce\xbc)s(ecs?)?|micros(econds?)?)$/i, 1],
  [/^(ms(ecs?)?|millis(econds?)?)$/i, 1e3],
  [/^(s|sec(ond)?s?)$/i, 1e6],
  // `M` could mean months.
  [/^m$/, 60e6],
  [/^min(ute)?s?$/i, 60e6],
  [/^(h|hrs?|hours?)$/i, 3_600e6],
  [/^(d|days?)$/i, 86_400e6],
  [/^(w|weeks?)$/i, 604_800e6],
]

/** A number with a unit. `1m30s` has two. */
const PART = /(\d+(?:\.\d+)?|\.\d+) ?([^\d .]+) ?/gy

/** Returns the length of a unit in microseconds; undefined if it is not a unit of time. */
function microsecondsOf(unit = ''): number | undefined {
  return UNITS.find(([spelling]) => spelling.test(unit))?.[1]
}

/**
 * Converts a duration that was written with units, such as `500ms` or `1h30m`.
 *
 * @param text A byte string.
 * @returns Its length in `unit`, which may be a fraction; undefined if `text` or `unit` is not about time.
 */
function durationIn(unit: string | undefined, text: string): number | undefined {
  const parts = [...text.matchAll(PART)]
  if (text === '' || parts.map(([part]) => part).join('') !== text) return undefined
  let microseconds = 0
  for (const [, amount, written] of parts)
    microseconds += Number(amount) * (microsecondsOf(written) ?? NaN)
  const exact = Math.round(microseconds) / (microsecondsOf(unit) ?? NaN)
  return Number.isNaN(exact) ? undefined : exact
}

/** Rewrites a duration as a plain number of `unit`. Any other text stays as it is, and so does a duration that would need rounding. */
export function withoutUnits(unit: string | undefined, text: string): string {
  const exact = durationIn(unit, text)
  return Number.isSafeInteger(exact) ? String(exact) : text
}

/**
 * Explains why a duration is not valid.
 *
 * @returns A clause with the expected unit and the number to write; undefined if `text` or `unit` is not about time.
 */
export function unitHint(
  text: string,
  unit: string | undefined,
  [min, max]: readonly [Bound, Bound],
): string | undefined {
  const exact = durationIn(unit, text)
  if (exact === undefined) return undefined
  // Rounded up, because 0 often turns a limit off.
  const valid = exact > max ? max : Math.max(Math.ceil(exact), Number(min))
  return `the unit is ${unit}, so write ${valid}${valid === exact ? '' : ' (the closest valid value)'}`
}

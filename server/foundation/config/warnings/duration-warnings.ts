import { DIRECTIVES, findDirective, takesEffect } from '../directives.ts'
import type { Settings } from '../settings.ts'
import { DIAGNOSTICS } from '../tables/diagnostics.ts'
import type { ValueWarning } from './warning.ts'

/** The unit that a small number was probably meant in. */
const LARGER_UNITS = new Map([
  ['microseconds', 'milliseconds'],
  ['milliseconds', 'seconds'],
])

/** Lists the durations that were probably written in another unit than their directive's. */
export function durationWarnings(settings: Settings): ValueWarning[] {
  return [
    ...DIRECTIVES.filter(({ name, unit }) => unit && !settings.hasUnit(name)).flatMap(({ name }) =>
      warningsOfDuration(name, Number(settings.value(name))),
    ),
    ...settings
      .lines('issuer')
      .flatMap(([alias, property, value]) =>
        warningsOfDuration(`jwt-${property}`, Number(value), `issuer ${alias} ${property}`),
      ),
  ]
}

/** As {@link durationWarnings}, for one value. @param directive The name to show. */
export function warningsOfDuration(name: string, value: number, directive = name): ValueWarning[] {
  const spec = findDirective(name)
  // Any threshold makes sense for a diagnosis.
  if (!spec?.unit || !takesEffect(spec) || spec.name in DIAGNOSTICS) return []
  const warning = (verdict: string, meant: string, instead: number): ValueWarning[] => {
    const remedy =
      instead > (spec.range?.[1] ?? Infinity) ? '' : ` For ${value} ${meant}, write ${instead}.`
    return [
      {
        directive,
        text: `'${directive} ${value}' means ${value} ${spec.unit}, which is unusually ${verdict}.${remedy}`,
      },
    ]
  }
  const larger = LARGER_UNITS.get(spec.unit)
  if (larger && value > 0 && value < 100) return warning('short', larger, value * 1000)
  if (spec.unit === 'seconds' && looksLikeMilliseconds(value, Number(spec.default)))
    return warning('long', 'milliseconds', value / 1000)
  return []
}

/** True for whole thousands far above the default. Whole hours, such as 36000, count only if they are whole minutes as milliseconds. */
function looksLikeMilliseconds(seconds: number, defaultSeconds: number): boolean {
  const isRound = seconds % (seconds % 3600 === 0 ? 60_000 : 1000) === 0
  return isRound && seconds > 0 && seconds >= 100 * defaultSeconds
}

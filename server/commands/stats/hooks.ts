import { escapeInvisible, hexEscape } from '../../../shared/base/words.ts'
import { fromByteString, toByteString } from '../../foundation/base/byte-string.ts'
import type { Hook } from '../../hook/hook.ts'
import type { PublishHooks } from '../../hook/hooks.ts'

type Hooks = Pick<PublishHooks, 'all'>

/** The hooks in order, by their names in INFO and the metrics: the printable glob, with ` #2` and so on if that is taken. */
export function namedHooks({ all }: Hooks): ReadonlyMap<string, Hook> {
  const named = new Map<string, Hook>()
  for (const hook of all) {
    const glob = printable(hook.pattern)
    let name = glob
    for (let number = 2; named.has(name); number++) name = `${glob} #${number}`
    named.set(name, hook)
  }
  return named
}

/** Also escapes `,` and `=`, at which client libraries split the values of INFO. */
function printable(pattern: string): string {
  const decoded = fromByteString(pattern)
  const text =
    toByteString(decoded) === pattern ? decoded : pattern.replaceAll(/[\x80-\xff]/g, hexEscape)
  return escapeInvisible(text).replaceAll(/[,=]/g, hexEscape)
}

/** CONFIG RESETSTAT. */
export function resetHookStatistics({ all }: Hooks): void {
  for (const { durations, outcomes } of all) {
    for (const outcome of outcomes.keys()) outcomes.set(outcome, 0)
    durations.count = durations.seconds = 0
  }
}

import { EFFECTIVE, IGNORED, REPEATED, RESTRICTING } from './directive-data.ts'

/** A directive as the manual describes it. */
interface Directive {
  /** `yes, no`, `seconds, 1..60`. */
  readonly type: string
  readonly initial: string
  /** `live`: CONFIG SET changes it at once; `kept`: it stores it; `start`, `fixed`: it does not. */
  readonly change: string
  readonly meaning: string
}

type Entry = [name: string, directive: Directive]

function entriesOf(rows: typeof EFFECTIVE): Entry[] {
  return rows.map(([name, type, initial, change, meaning]) => [
    name,
    { type, initial, change, meaning },
  ])
}

const WITHOUT_EFFECT = new Map([
  ...entriesOf(RESTRICTING),
  ...IGNORED.flatMap(([reason, rows]) =>
    rows.map(([name, initial, change]): Entry => [
      name,
      { type: 'ignored', initial, change, meaning: `No effect. ${reason}` },
    ]),
  ),
])

/** The directives at the time of the build, which is that of the server. */
export const DIRECTIVES: ReadonlyMap<string, Directive> = new Map([
  ...entriesOf(EFFECTIVE),
  ...WITHOUT_EFFECT,
])

/** Reports whether a directive is accepted only for compatibility. */
export function isIgnored(name: string): boolean {
  return WITHOUT_EFFECT.has(name)
}

/** Reports whether CONFIG SET accepts a directive. The server decides about directives that the manual does not list. */
export function isEditable(name: string): boolean {
  const change = DIRECTIVES.get(name)?.change
  return change === undefined || change === 'live' || change === 'kept'
}

/** Reports whether a value needs a field of several lines. A browser removes the line breaks from a field of one. */
export function isMultiline(name: string, value: string): boolean {
  return REPEATED.includes(name) || value.includes('\n')
}

import { percentDecoded } from '../percent.ts'

/** The values of each parameter, as byte strings. */
export type Parameters<Name extends string> = Partial<Record<Name, readonly string[]>>

/** The query string of a request target. */
export function queryOf(url: string): string {
  return url.split('?').slice(1).join('?')
}

/**
 * Reads the named parameters of a form-encoded query string. One without `=` has the empty value.
 *
 * @param repeatable Those that may occur more than once.
 * @returns The reason why it cannot be read, as a sentence for the peer.
 */
export function readParameters<Name extends string>(
  query: string,
  names: readonly Name[],
  repeatable: readonly Name[] = [],
): Parameters<Name> | string {
  const found: Partial<Record<Name, string[]>> = {}
  for (const part of query.split('&')) {
    const [, key, encoded = ''] = /^([^=]*)=?(.*)$/s.exec(part) ?? []
    const name = names.find((one) => one === key)
    if (name === undefined) continue
    const value = percentDecoded(encoded, true)
    if (value === undefined) return `invalid percent-encoding in ${name}`
    const values = (found[name] ??= [])
    if (values.push(value) > 1 && !repeatable.includes(name)) return `${name} may occur only once`
  }
  return found
}

/** Reports whether a value is a whole number that is not negative. */
export function isCount(text: string): boolean {
  return /^(0|[1-9]\d{0,14})$/.test(text)
}

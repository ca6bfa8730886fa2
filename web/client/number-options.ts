/**
 * Validates numeric options: callers may be plain JavaScript.
 *
 * @throws {TypeError} For one that is set, and is negative or not a number.
 */
export function checkNumbers<Name extends string>(
  options: { readonly [Key in NoInfer<Name>]?: number | undefined } | undefined,
  ...names: Name[]
): void {
  for (const name of names) {
    const value: unknown = options?.[name] ?? 0
    if (typeof value !== 'number' || !(value >= 0))
      throw numberError(name, 'a positive number or 0', value)
  }
}

/** The error for an option that is not the expected number. A numeric string looks like one, so the text names its type. */
export function numberError(name: string, expected: string, value: unknown): TypeError {
  const hint = typeof value === 'string' ? ', not a string' : ''
  return new TypeError(`${name} must be ${expected}${hint}`)
}

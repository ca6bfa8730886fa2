/** Binds a callback that is a method of its options, so that it can use `this`. Any other value is returned as it is. */
export function boundTo<Value>(options: object, value: Value): Value {
  return typeof value === 'function' ? (value.bind(options) as Value) : value
}

/** As `Object.keys`, with inherited properties and getters. Inherited methods are left out. */
export function optionNames(options: object): string[] {
  const names = Object.keys(options)
  for (let owner: unknown = options; (owner = Object.getPrototypeOf(owner));) {
    // `Object.prototype`, also that of another realm.
    if (Object.hasOwn(owner, 'isPrototypeOf')) break
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner)))
      if (typeof value !== 'function' && !names.includes(name)) names.push(name)
  }
  return names
}

/**
 * Validates numeric options. JavaScript callers may pass numeric strings.
 *
 * @throws {TypeError} For one that is set, and is negative or not a number.
 */
export function checkNumbers<Name extends string>(
  options: { readonly [Key in NoInfer<Name>]?: number | undefined } | undefined,
  ...names: Name[]
): void {
  for (const name of names)
    if (!((options?.[name] ?? 0) >= 0))
      throw new TypeError(`${name} must be a positive number or 0`)
}

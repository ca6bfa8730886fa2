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

/** Returns the same options as non-enumerable getters of a prototype, as an instance of a class has them. */
export function inherited<Options extends object>(options: Options): Options {
  const getters = Object.entries(options).map(([name, value]) => [name, { get: () => value }])
  return Object.create(Object.defineProperties({}, Object.fromEntries(getters)))
}

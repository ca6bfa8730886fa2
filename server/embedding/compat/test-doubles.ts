// Tests pass doubles to `decorate('respcast', ...)`, which takes the type of `app.respcast`. Released ones have only the first methods.

/** The type `Methods`, which also accepts a double that has only those of `Handle`. */
export type OrTestDouble<Methods, Handle> =
  | Methods
  | LiteralDouble<Methods, Handle>
  | DeclaredDouble<Handle, Partial<Omit<Methods, keyof Handle>>>

/** Its index signatures let it lack the other methods without making them optional. */
type LiteralDouble<Methods, Handle> = Handle & {
  [Name in Exclude<keyof Methods, keyof Handle> & string as `${Name}${string}`]: Methods[Name]
}

/** The same for a class or an interface, which matches no index signature. `& void` keeps `undefined` out of an optional method's type. */
type DeclaredDouble<Handle, Others> = Handle & {
  [Name in keyof Others]: NonNullable<Others[Name]> | (NonNullable<Others[Name]> & void)
}

/**
 * Members that an application's test double or wrapper may omit. They are never undefined for a caller: `& void` keeps `undefined` out
 * of an optional member's type.
 */
export type Added<Members, Optional = Partial<Members>> = {
  [Name in keyof Optional]: NonNullable<Optional[Name]> | (NonNullable<Optional[Name]> & void)
}

// Tests pass doubles to `decorate('respcast', ...)`, which takes the type of `app.respcast`. A double needs only the publishing methods.

import type { Added } from '../../backend/added-members.ts'

/** The type `Methods`, which also accepts a double that has only those of `Handle`. */
export type OrTestDouble<Methods, Handle> =
  | Methods
  | LiteralDouble<Methods, Handle>
  // A class or an interface matches no index signature.
  | (Handle & Added<Omit<Methods, keyof Handle>>)

/** Its index signatures let it lack the other methods without making them optional. */
type LiteralDouble<Methods, Handle> = Handle & {
  [Name in Exclude<keyof Methods, keyof Handle> & string as `${Name}${string}`]: Methods[Name]
}

/** The name of the issuer that has no alias. */
export const DEFAULT_ISSUER = 'default'

/** The subject of tokens, and their issuer. */
export interface Subject {
  readonly sub: string
  /** The issuer's alias, or {@link DEFAULT_ISSUER}. */
  readonly issuer: string
}

/** The subject behind the user `jwt:<sub>` or `jwt@<alias>:<sub>`; undefined for other names. */
export function subjectOf(user: string): Subject | undefined {
  const [, issuer = DEFAULT_ISSUER, sub] = /^jwt(?:@([^:]+))?:(.+)$/s.exec(user) ?? []
  return sub === undefined ? undefined : { sub, issuer }
}

/** The user of a subject. An empty issuer stands for the default one. */
export function userOf({ sub, issuer }: Subject): string {
  return issuer === '' || issuer === DEFAULT_ISSUER ? `jwt:${sub}` : `jwt@${issuer}:${sub}`
}

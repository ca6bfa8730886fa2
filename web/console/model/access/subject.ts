/** The subject of tokens, and the alias of their issuer. */
export interface Subject {
  readonly sub: string
  /** `default` for the default issuer. */
  readonly issuer: string
}

/** The subject behind the user `jwt:<sub>` or `jwt@<alias>:<sub>`; undefined for other users. */
export function subjectOf(user: string): Subject | undefined {
  const [, issuer = 'default', sub] = /^jwt(?:@([^:]*))?:(.*)$/s.exec(user) ?? []
  return sub === undefined ? undefined : { sub, issuer }
}

/** The user of a subject; an empty issuer stands for the default one. */
export function userOf({ sub, issuer }: Subject): string {
  return issuer === '' || issuer === 'default' ? `jwt:${sub}` : `jwt@${issuer}:${sub}`
}

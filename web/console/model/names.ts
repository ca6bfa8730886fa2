import { showId } from '../../../shared/base/id.ts'
import { subjectOf, userOf } from '../../../shared/protocol/subject.ts'

/** Every form of an ID that a filter should find. */
export function idForms(id: number): string[] {
  return [String(id), showId(id)].flatMap((form) => [`#${form}`, `id=${form}`])
}

/** The ACL names of the users and roles in a revocation's words, such as `jwt:42` for `SUB 42`. */
export function aclNamesIn(words: string): string[] {
  const issuer = / FROM (\S+)/.exec(words)?.[1] ?? ''
  return [...words.matchAll(/(?:^|FOR )(SUB|ROLE) (\S+)/g)].map(([, kind, name = '']) =>
    kind === 'ROLE' ? `role:${name}` : tokenUserOf(name, issuer),
  )
}

/** The token user that a subject or a displayed name stands for. */
export function tokenUserOf(name: string, issuer = ''): string {
  return subjectOf(name) ? name : userOf({ sub: name, issuer })
}

/** The stored user that a name stands for: itself, a role, or a subject's ceiling. */
export function storedUserOf(name: string, stored: readonly string[]): string | undefined {
  return [name, `role:${name}`, `jwt:${name}`].find((each) => stored.includes(each))
}

import { parseJsonObject } from '../../../../shared/token/text.ts'
import { KEY_UNITS } from '../../../fleet/control/codec.ts'
import { MARKS, type Edit, type Namespace } from '../../../fleet/control/part.ts'

/** The digests of one kind that are kept for a user. An older definition counts as a new one. */
const MAX_DIGESTS = 32

/** A mark, because a gateway carries any mark but stops at an unknown prefix. The digit is the format's version. */
const PREFIX = 'u1:'

/** What the upstream remembers of a configured user: digests of its definitions, newest first. */
export interface Declaration {
  /** `aclfile` or `configuration`. */
  readonly source: string
  /** From configurations. The first is the current one. */
  readonly declared: readonly string[]
  /** From commands. A file that a gateway has saved may hold them. */
  readonly commanded: readonly string[]
}

export function declarationKey(name: string): string {
  return `${MARKS}:${PREFIX}${name}`
}

/** The users that some configuration has declared. */
export function declaredNames({ marks }: Namespace): string[] {
  return [...marks.keys()].flatMap((mark) =>
    mark.startsWith(PREFIX) ? mark.slice(PREFIX.length) : [],
  )
}

export function readDeclaration({ marks }: Namespace, name: string): Declaration | undefined {
  const { source, declared, commanded } = parseJsonObject(marks.get(PREFIX + name) ?? '{}') ?? {}
  if (typeof source !== 'string' || !Array.isArray(declared) || !Array.isArray(commanded))
    return undefined
  return { source, declared: declared.map(String), commanded: commanded.map(String) }
}

/** @returns No edit if the name is too long for a key. */
export function writeDeclaration(
  name: string,
  { source, declared, commanded }: Declaration,
): Edit[] {
  const key = declarationKey(name)
  const newest = (digests: readonly string[]): string[] =>
    [...new Set(digests)].slice(0, MAX_DIGESTS)
  const value = JSON.stringify({ source, declared: newest(declared), commanded: newest(commanded) })
  return key.length > KEY_UNITS ? [] : [{ key, value }]
}

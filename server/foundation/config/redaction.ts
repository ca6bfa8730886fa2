// Hides the secrets in values from CONFIG GET. Read-only users, such as those of the console, may run it.

import type { Spec } from './spec.ts'

/** Replaces a secret. It is never a value. */
export const REDACTED = '(redacted)'

/** Only their query may hold a key: a URL with a login is rejected. */
const URLS = new Set(['publish-hook', 'jwt-jwks-url'])

/** Kept out of logs as in Redis, but no secret. */
const USER_NAME = 'masteruser'

/** A word of a directive's value, without its secret. Of `publish-hook`, pass only the URL. */
export function redact(
  { name, sensitive }: Spec & { readonly name: string },
  word: string,
): string {
  if (sensitive !== true || name === USER_NAME || word === '') return word
  return URLS.has(name) ? word.replace(/[?#].*/s, `?${REDACTED}`) : REDACTED
}

/** Reports whether a word has the mark of {@link redact}, even after an edit. */
export function isRedacted(word: string): boolean {
  return word.includes(REDACTED)
}

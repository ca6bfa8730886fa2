// Arguments and result fields that several operations have.

import { byteString, utf8Text } from '../base/bytes.ts'
import { strictText } from '../protocol/resp/shape.ts'
import { DEFAULT_ISSUER, subjectOf, userOf } from '../protocol/subject.ts'
import { boolean, string, text } from './schema.ts'

/** The limit of names and notes, which is that of revocations. */
export const MAX_NAME_BYTES = 1_024

export const CHANNEL = text('A literal channel name, never a glob.', MAX_NAME_BYTES)

export const USER = text(
  'The subject (42), or the name that Respcast shows (jwt:42).',
  MAX_NAME_BYTES,
  {
    pattern: '^(jwt(@[^:\\x00-\\x20]+)?:)?[^\\x00-\\x20\\x7f]{1,256}$',
    'x-expected': 'a string of 1 to 256 characters without whitespace or control characters',
  },
)

export const POSITION = text("A message's position.", 41, {
  pattern: '^\\d{1,16}-\\d{1,16}$',
  'x-expected': 'a position, such as 1798261200000-44',
})

export const DRY_RUN = boolean('Only count what would be affected.')

/** Both names of a user in a result. */
export const NAMES = {
  user: string('The name that Respcast shows, such as jwt:42.'),
  subject: string("The token's subject, such as 42."),
}

/** The values of {@link NAMES} for either name. */
export function namesOf(user: string): { user: string; subject: string } {
  const subject = subjectOf(user) ?? { sub: user, issuer: DEFAULT_ISSUER }
  return { user: userOf(subject), subject: subject.sub }
}

/** A field as text. Bytes that are not UTF-8 are also given exactly, as `b64<name>`. */
export function textField<Name extends string>(
  name: Name,
  bytes: Uint8Array,
): Record<Name, string> {
  const exact = strictText(bytes)
  const fields =
    exact === undefined
      ? { [name]: utf8Text(bytes), [`b64${name}`]: btoa(byteString(bytes)) }
      : { [name]: exact }
  return fields as Record<Name, string>
}

/** The schema of the second field of {@link textField}. */
export const EXACT_BYTES = string('The exact bytes in base64, if they are not UTF-8.')

/** `1 session`, `2 sessions`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

/** A Unix time in milliseconds, for a table. */
export function shownTime(ms: number): string {
  return new Date(ms).toJSON()?.replace(/\.\d+/, '') ?? String(ms)
}

export function yesOrNo(value: boolean): string {
  return value ? 'yes' : 'no'
}

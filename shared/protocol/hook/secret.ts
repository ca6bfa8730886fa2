import { bytesOfString } from '../../base/bytes.ts'

/** The minimum of Standard Webhooks. */
const MIN_KEY_BYTES = 24

/** A secret of Standard Webhooks. */
export const HOOK_SECRET = /^whsec_([A-Za-z0-9+/]+)={0,2}$/

/** Describes a valid secret in errors. */
export const HOOK_SECRET_RULE = `whsec_ and at least ${MIN_KEY_BYTES} bytes in base64, on one line`

/** Decodes secrets that are separated by white space. Undefined if there is none, or one is invalid. */
export function hookKeysOf(text: string): Uint8Array[] | undefined {
  const keys = text
    .trim()
    .split(/\s+/)
    .map((secret) => {
      const digits = HOOK_SECRET.exec(secret)?.[1] ?? ''
      // A lone last digit holds no byte, and `atob` would throw.
      return bytesOfString(atob(digits.length % 4 === 1 ? digits.slice(0, -1) : digits))
    })
  return keys.every(({ length }) => length >= MIN_KEY_BYTES) ? keys : undefined
}

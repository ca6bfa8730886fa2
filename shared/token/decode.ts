import { bytesOfString, byteString } from '../base/bytes.ts'

/** Encodes without padding. */
export function base64url(bytes: Uint8Array): string {
  return btoa(byteString(bytes)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

/** Decodes a part of a token. @throws If it is not base64url. */
export function fromBase64url(text: string): Uint8Array {
  return bytesOfString(atob(text.replaceAll('-', '+').replaceAll('_', '/')))
}

/** The unverified claims of a token. Undefined if it is not a JWT. */
export function claimsOf(token: string | undefined): Record<string, unknown> | undefined {
  try {
    const json = new TextDecoder().decode(fromBase64url(token?.split('.')[1] ?? ''))
    return (JSON.parse(json) as Record<string, unknown> | null) ?? undefined
  } catch {
    return undefined
  }
}

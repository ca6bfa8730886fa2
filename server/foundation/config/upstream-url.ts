/** A password may hold any character, so it ends at the last `@`. */
const LOGIN = /:\/\/([^:]*):(.*)@/s

/** The value of `upstream` is shown in many places, so it never holds the login. */
export function withoutLogin(url: string): string {
  return url.replace(LOGIN, '://')
}

/** The directives that the login in a URL stands for, with their values. */
export function loginOf(url: string): [name: string, value: string][] {
  const [, user = '', password = ''] = LOGIN.exec(url)?.map(percentDecoded) ?? []
  const values = { 'upstream-user': user === 'default' ? '' : user, 'upstream-password': password }
  return Object.entries(values).filter(([, value]) => value !== '')
}

/** Decodes to a byte string. A `%` that starts no escape stays. */
export function percentDecoded(text: string): string {
  return text.replace(/%([\da-f]{2})/gi, (_escape, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  )
}

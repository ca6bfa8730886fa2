const KEY = 'respcast-playground-token'

/** The token that this tab was logged in with before a reload. */
export function savedToken(): string | undefined {
  try {
    return sessionStorage.getItem(KEY) ?? undefined
  } catch {
    return undefined
  }
}

/** Keeps a token until the tab closes, or forgets it. */
export function saveToken(token: string | undefined): void {
  try {
    if (token === undefined) sessionStorage.removeItem(KEY)
    else sessionStorage.setItem(KEY, token)
  } catch {
    // A browser that blocks storage asks for the token after each reload.
  }
}

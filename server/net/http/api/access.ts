import type { IncomingHttpHeaders } from 'node:http'
import type { Failure } from '../failure.ts'

const FROM_PAGE: Failure = {
  status: 403,
  code: 'FORBIDDEN',
  message: 'the backend API does not accept requests from web pages; call it from your server',
}

/** It has no Basic challenge, which would make a browser ask for the password and remember it. */
export const NO_PASSWORD: Failure = {
  status: 401,
  code: 'NOAUTH',
  message:
    'the backend API requires HTTP Basic with an ACL user and its password; tokens and cookies are not accepted',
}

/** The answer beyond `http-connection-rate-per-ip`. */
export const TOO_MANY_FAILURES: Failure = {
  status: 429,
  code: 'TOOFAST',
  message: 'too many failed logins from this address',
  headers: { 'retry-after': '1' },
}

/** Browsers send `Origin` with every POST. `Sec-Fetch-Site` also covers a proxy that removes it. */
export function failureOfPage(headers: IncomingHttpHeaders): Failure | undefined {
  return (headers.origin ?? headers['sec-fetch-site']) === undefined ? undefined : FROM_PAGE
}

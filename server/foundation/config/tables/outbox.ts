import { AT_START, string } from '../spec.ts'

/** Only `@` ends a login, so one after the host's end shows a password with an unescaped character. Errors would then quote parts of it. */
const UNESCAPED = /#|^[^/]*\/\/[^/?]*(\/[^?]*|(\/[^?]*)?\?[^=]*)@/

export const OUTBOX = {
  outbox: string(
    '',
    'PostgreSQL database whose [outbox](../guides/outbox.md) this server relays: `postgres://user:password@host:port/database`.',
    {
      ...AT_START,
      sensitive: true,
      check: ([url = '']) => (url === '' ? undefined : problemOf(url)),
    },
  ),
}

/** Reports whether a URL has a password, in its login or as a parameter. */
export function hasPassword(url: string): boolean {
  return /^[^/]*\/\/[^/]*:[^/]*@|[?&]password=/.test(url)
}

function problemOf(url: string): string | undefined {
  if (UNESCAPED.test(url)) return 'percent-encode the characters / ? and # in the password'
  // A URL of a Unix socket may have a user and no host.
  return /^postgres(ql)?:\/\//.test(url) && URL.canParse(url.replace('@/', '@socket/'))
    ? undefined
    : 'argument must be a URL with one host, such as postgres://user:password@host:5432/database'
}

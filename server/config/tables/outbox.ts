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
      check: ([url = '']) => {
        if (url !== '' && !/^postgres(ql)?:\/\//.test(url))
          return 'argument must be a URL such as postgres://user:password@host:5432/database'
        return UNESCAPED.test(url)
          ? 'percent-encode the characters / ? and # in the password'
          : undefined
      },
    },
  ),
}

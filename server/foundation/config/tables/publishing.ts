import { readHookLine } from '../hook-lines.ts'
import { AT_START, SECRET_FILE, INT_MAX, integer, lines, string } from '../spec.ts'

export const PUBLISHING = {
  'publish-hook': lines(
    'Asks an HTTP endpoint before a message of a token session is published: `<glob> <url>`. The first matching glob applies.',
    {
      ...AT_START,
      sensitive: true,
      check: (words) => {
        const line = readHookLine(words)
        return typeof line === 'string' ? line : undefined
      },
    },
  ),
  'publish-hook-secret': string(
    '',
    'Secret (`whsec_...`) that signs hook requests. Not allowed on the command line.',
    { ...AT_START, secret: true, sensitive: true },
  ),
  'publish-hook-secret-file': string(
    '',
    'File with the secret (`whsec_...`) that signs hook requests. Each of several lines adds a signature, for rotation.',
    { ...AT_START, ...SECRET_FILE },
  ),
  'publish-hook-timeout': integer(
    2_000,
    [1, 60_000],
    'Time limit for a hook call, and for the wait before it.',
    { unit: 'milliseconds' },
  ),
  'publish-hook-max-calls': integer(
    256,
    [1, INT_MAX],
    'Calls in flight for each hook. Further messages wait.',
  ),
  'publish-hook-max-calls-per-user': integer(16, [1, INT_MAX], 'The same for each user.'),
  'publish-hook-max-waiting': integer(
    4_096,
    [0, INT_MAX],
    'Messages that wait for each hook, of which one user may have a quarter. Further messages get `TRYAGAIN`.',
  ),
  'publish-max-ids': integer(
    200_000,
    [1, INT_MAX],
    'Remembered ids of `XPUBLISH` and idempotency keys. Above it, guests and then users with many ids lose their oldest. Gateways lower the default in a small upstream.',
  ),
  'publish-max-ids-per-user': integer(
    10_000,
    [1, INT_MAX],
    'The same for each user, except guests. Calls of the backend API evict only ids that are older than 10 s.',
  ),
}

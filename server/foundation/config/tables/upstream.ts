import {
  AT_START,
  SECRET_FILE,
  TRUSTED_FILE,
  INT_MAX,
  LONG_MAX,
  boolean,
  choice,
  integer,
  memory,
  seconds,
  string,
} from '../spec.ts'
import { withoutLogin } from '../upstream-url.ts'

/** The Redis or Valkey that several gateways share. */
export const UPSTREAM = {
  upstream: string(
    '',
    'Redis or Valkey behind the gateways: `redis://[user:password@]host:port[/db]`, `redis+sentinel://host,host,host/name` or `redis+cluster://host,host`. Use `rediss` for TLS. Empty runs standalone.',
    { ...AT_START, sensitive: 'refused', canonical: withoutLogin },
  ),
  'upstream-user': string(
    '',
    'ACL user for the upstream. Requires a password. Empty means `default`.',
    AT_START,
  ),
  'upstream-password': string('', 'Password for the upstream. Not allowed on the command line.', {
    ...AT_START,
    secret: true,
    sensitive: true,
  }),
  'upstream-password-file': string(
    '',
    'File with the upstream password. Changes apply to open connections too.',
    { ...AT_START, ...SECRET_FILE },
  ),
  'upstream-sentinel-user': string('', 'ACL user for the Sentinels.', AT_START),
  'upstream-sentinel-password-file': string(
    '',
    'File with the Sentinel password. Empty means no password.',
    { ...AT_START, ...SECRET_FILE },
  ),
  'upstream-tls-ca-cert-file': string(
    '',
    'CA certificates that verify the upstream (PEM). Empty uses the CAs that Node.js trusts.',
    { ...AT_START, ...TRUSTED_FILE },
  ),
  'upstream-tls-cert-file': string('', 'Client certificate for the upstream (PEM).', {
    ...AT_START,
    ...TRUSTED_FILE,
  }),
  'upstream-tls-key-file': string('', 'Private key of `upstream-tls-cert-file` (PEM).', {
    ...AT_START,
    ...SECRET_FILE,
  }),
  'upstream-tls-server-name': string(
    '',
    'Server name for SNI and certificate verification. Empty uses the host of each connection.',
    AT_START,
  ),
  'upstream-tls-verify': boolean(
    'yes',
    "Verify the upstream's certificate. `no` accepts any, so another server could pose as the upstream.",
    AT_START,
  ),
  'upstream-gap-ws': choice(
    'push',
    ['push', 'close'],
    'How to notify a WebSocket that may have missed messages: send a `gap` push, or close it so that it reconnects.',
  ),
  'upstream-gap-tcp': choice(
    'close',
    ['close', 'ignore'],
    'Whether to close a TCP client that may have missed messages. Redis libraries handle reconnects but not the `gap` push.',
  ),
  'upstream-max-lag': integer(
    0,
    [0, 60_000],
    'Maximum time that messages wait in the upstream for this gateway, at least 100. Above it, subscribers skip the backlog and get a gap, and followers catch up from history. 0 is unlimited.',
    { unit: 'milliseconds' },
  ),
  'upstream-max-channels': integer(
    1_000_000,
    [1, INT_MAX],
    'Maximum upstream subscriptions of this gateway. Further ones are rejected.',
  ),
  'upstream-max-covers': integer(
    32,
    [1, 1024],
    'Maximum upstream patterns, which cover any number of local patterns. Above the limit, they are widened.',
  ),
  'upstream-linger': seconds(
    10,
    'How long an upstream subscription outlives its last local subscriber, on average.',
  ),
  'upstream-max-lingering': integer(
    10_000,
    [0, INT_MAX],
    'Maximum lingering upstream subscriptions. Further ones are unsubscribed immediately.',
  ),
  'upstream-max-in-flight': memory(
    '16mb',
    'Maximum size of pending publishes to the upstream. Above it, the gateway stops reading from publishers.',
    { range: [65_536, LONG_MAX] },
  ),
}

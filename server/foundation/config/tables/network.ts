import { checkTlsVersions } from '../checks.ts'
import {
  AT_START,
  SECRET_FILE,
  TRUSTED_FILE,
  INT_MAX,
  LONG_MAX,
  UINT_MAX,
  ULONG_MAX,
  boolean,
  bufferLimits,
  choice,
  integer,
  list,
  memory,
  memoryOrPercent,
  octal,
  seconds,
  string,
  PORT,
} from '../spec.ts'

const AUTH_CLIENTS = ['no', 'yes', 'optional'] as const
const ONE_MEBIBYTE = 1_048_576

/** RESP over TCP and Unix sockets. */
export const LISTENERS = {
  port: integer(6380, PORT, 'TCP port for RESP. 0 disables the listener.', AT_START),
  bind: list(
    '127.0.0.1 -::1',
    'Addresses of the RESP listener. A `-` prefix makes an address optional, and `*` means all.',
    AT_START,
  ),
  unixsocket: string('', 'Path of a Unix socket for RESP. Empty disables it.', {
    ...AT_START,
    file: { kind: 'socket' },
  }),
  unixsocketperm: octal(
    '0',
    [0, 0o777],
    'Permissions of the Unix socket. 0 uses the umask.',
    AT_START,
  ),
  'tcp-backlog': integer(
    511,
    [0, INT_MAX],
    'Size of the queue of connections waiting to be accepted.',
    AT_START,
  ),
  'protected-mode': boolean(
    'yes',
    'Accept only loopback connections while the default user has no password.',
  ),
  'proxy-protocol': boolean(
    'no',
    'Require connections to `port` and `tls-port` to come from `trusted-proxies` and start with a PROXY header (version 1 or 2).',
    AT_START,
  ),
  'tcp-keepalive': seconds(
    300,
    'Idle time before TCP keepalive probes on a RESP connection. 0 disables them.',
  ),
  timeout: seconds(0, 'Idle timeout for RESP clients without subscriptions. 0 disables it.'),
  maxclients: integer(
    10_000,
    [1, UINT_MAX],
    'Maximum clients across all listeners. Lowered at startup to fit the open file limit.',
    { unit: 'connections' },
  ),
  'maxclients-reserve': integer(
    100,
    [0, INT_MAX],
    'Slots of `maxclients` reserved for RESP and the backend API, which public WebSockets cannot use. Capped at a quarter of `maxclients`.',
    { unit: 'connections' },
  ),
}

/** TLS for `tls-port` and, with `http-tls`, the HTTP listeners. */
export const TLS = {
  'tls-port': integer(0, PORT, 'TCP port for RESP over TLS. 0 disables the listener.', AT_START),
  'tls-cert-file': string('', 'Server certificate chain (PEM).', {
    ...TRUSTED_FILE,
    credential: 'certificate',
  }),
  'tls-key-file': string('', 'Private key of the server certificate (PEM).', {
    ...SECRET_FILE,
    credential: 'certificate',
  }),
  'tls-key-file-pass': string('', 'Passphrase of `tls-key-file`.', {
    sensitive: true,
    credential: 'certificate',
  }),
  'tls-ca-cert-file': string('', 'CA certificates that verify client certificates (PEM).', {
    ...TRUSTED_FILE,
    credential: 'client CA',
  }),
  'tls-ca-cert-dir': string(
    '',
    'Directory of CA certificates. Uses files with OpenSSL hashed names if there are any, otherwise all PEM files.',
    { file: { kind: 'directory', content: 'trusted' }, reloaded: true, credential: 'client CA' },
  ),
  'tls-auth-clients': choice(
    'yes',
    AUTH_CLIENTS,
    'Require a client certificate on `tls-port`. `optional` accepts a valid certificate or none.',
  ),
  'http-tls-auth-clients': choice(
    'no',
    AUTH_CLIENTS,
    'Like `tls-auth-clients`, for the public HTTP listener with `http-tls`.',
  ),
  'admin-tls-auth-clients': choice(
    'no',
    AUTH_CLIENTS,
    'Like `tls-auth-clients`, for the admin listener with `http-tls`.',
  ),
  'tls-client-cert-file': string(
    '',
    'Client certificate of `respcast healthcheck` and `respcast publish`.',
    { file: { kind: 'input' } },
  ),
  'tls-client-key-file': string('', 'Private key of `tls-client-cert-file`.', {
    file: SECRET_FILE.file,
  }),
  'tls-client-key-file-pass': string('', 'Passphrase of `tls-client-key-file`.', {
    sensitive: true,
  }),
  'tls-protocols': list('', 'Enabled TLS versions: `TLSv1.2`, `TLSv1.3`. Empty enables both.', {
    check: checkTlsVersions,
  }),
  'tls-ciphers': string('', 'TLS 1.2 ciphers in OpenSSL notation. Empty uses the defaults.'),
  'tls-ciphersuites': string('', 'TLS 1.3 cipher suites. Empty uses the defaults.'),
  'tls-prefer-server-ciphers': boolean('no', "Prefer the server's cipher order."),
  'tls-session-caching': boolean('yes', 'Allow TLS session resumption.'),
  'tls-session-cache-timeout': seconds(300, 'How long a TLS session can be resumed.'),
  'tls-ticket-key-file': string(
    '',
    'File with the secret of TLS session tickets, so that sessions resume across gateways and restarts. Empty uses a random secret.',
    { ...SECRET_FILE, credential: 'ticket key' },
  ),
}

/** Limits that Redis has, with its defaults; the stricter ones for TCP are off. */
export const LIMITS = {
  'proto-max-bulk-len': memory('512mb', 'Maximum size of a command argument.', {
    range: [ONE_MEBIBYTE, LONG_MAX],
  }),
  'client-query-buffer-limit': memory(
    '1gb',
    'Maximum unparsed input and queued commands per client.',
    {
      range: [ONE_MEBIBYTE, LONG_MAX],
    },
  ),
  'client-output-buffer-limit': bufferLimits(
    'normal 0 0 0 replica 256mb 64mb 60 pubsub 32mb 8mb 60 websocket 1mb 256kb 10',
    "Limits on a client's unread output: class, hard limit, soft limit, seconds above the soft limit. 0 is unlimited.",
  ),
  'maxmemory-clients': memoryOrPercent(
    '0',
    'Total client memory above which the largest clients are evicted. 0 is unlimited.',
  ),
  maxmemory: memory('0', 'Base for percentages in `maxmemory-clients`. It limits nothing else.', {
    range: [0, ULONG_MAX],
  }),
  // Valkey has 16kb. Here a smaller payload has to leave the shared read buffer anyway, and a pooled arena is a tenth cheaper.
  'min-string-size-avoid-copy-reply': memory(
    '64kb',
    'Payloads of at least this size are shared among subscribers. Smaller ones are copied.',
  ),
  'tcp-token-limits': boolean(
    'yes',
    'Applies ws-command-rate, ws-publish-rate, ws-input-rate and ws-max-connections-per-user to token sessions over RESP too.',
  ),
  'tcp-max-subscriptions': integer(
    0,
    [0, INT_MAX],
    'Maximum channels, shard channels, followed channels and watched rooms per TCP client. 0 is unlimited.',
  ),
  'tcp-max-patterns': integer(0, [0, INT_MAX], 'Maximum patterns per TCP client. 0 is unlimited.'),
  'tcp-max-channel-length': memory(
    '0',
    'Maximum channel name length for TCP clients. 0 is unlimited.',
  ),
  'tcp-max-pattern-length': memory('0', 'Maximum pattern length for TCP clients. 0 is unlimited.'),
  'tcp-max-queued-commands': integer(
    65_536,
    [0, INT_MAX],
    'Maximum commands per transaction for TCP clients. 0 is unlimited.',
  ),
  'tcp-turn-budget': integer(
    2_000,
    [0, INT_MAX],
    'Processing time for one TCP client before it yields to other connections. 0 is unlimited.',
    { unit: 'microseconds' },
  ),
  'tcp-max-connections-per-ip': integer(
    0,
    [0, INT_MAX],
    'Maximum TCP connections per IP address. 0 is unlimited.',
  ),
  'tcp-connection-rate-per-ip': integer(
    0,
    [0, INT_MAX],
    'New TCP connections per IP address (IPv6: per /64), with bursts of twice the rate. 0 is unlimited.',
    { unit: 'per second' },
  ),
  'auth-failure-delay': integer(
    1000,
    [0, 60_000],
    'Maximum delay of the reply to a failed login. Applies after repeated failures from one IP address (IPv6: one /64). 0 disables it.',
    { unit: 'milliseconds' },
  ),
  'tcp-max-unauthenticated': integer(
    0,
    [0, INT_MAX],
    'Maximum TCP clients that still have to log in. A new connection evicts the oldest. 0 is unlimited.',
  ),
  'tcp-auth-timeout': seconds(
    0,
    'Login timeout for TCP clients that must authenticate. 0 disables it.',
  ),
}

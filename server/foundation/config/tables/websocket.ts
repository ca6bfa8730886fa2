import { PUBLIC_INPUT_MB, PUBLIC_PUBLISH_RATE } from '../../../../shared/protocol/public-rates.ts'
import {
  AT_START,
  SECRET_FILE,
  INT_MAX,
  boolean,
  choice,
  integer,
  list,
  memory,
  seconds,
  string,
  PORT,
} from '../spec.ts'
import { checkNetworks, hostProblem, httpPathProblem } from '../checks.ts'
import { originProblem } from '../origins.ts'

/** The public HTTP listener (WebSocket and the page) and the administrators' one. */
export const HTTP = {
  'http-port': integer(
    8080,
    PORT,
    'Port of the public HTTP and WebSocket listener. 0 disables it.',
    AT_START,
  ),
  'http-bind': list('127.0.0.1 -::1', 'Addresses of the public HTTP listener.', AT_START),
  'http-tls': boolean('no', 'Serve both HTTP listeners over TLS, using `tls-cert-file`.', AT_START),
  'admin-port': integer(
    8081,
    PORT,
    'Port of the admin listener: console, `/metrics`, `/livez` and `/readyz`. 0 disables it.',
    AT_START,
  ),
  'admin-bind': list('127.0.0.1 -::1', 'Addresses of the admin listener.', AT_START),
  'admin-hosts': list(
    '',
    'Host header values that the admin listener accepts, in addition to the address connected to and, on loopback, localhost.',
    { check: hostProblem },
  ),
  'http-admin-users': list(
    '',
    'Also serve the console, the metrics and the backend API under `/admin` on the public listener, over HTTPS only, to these password users. Empty disables it.',
    AT_START,
  ),
  'http-max-connections': integer(
    1_024,
    [1, INT_MAX],
    'Maximum connections to the public HTTP listener, excluding WebSockets. A new connection evicts the one that has waited longest.',
    AT_START,
  ),
  'admin-max-connections': integer(
    64,
    [1, INT_MAX],
    'Like `http-max-connections`, for the admin listener.',
    AT_START,
  ),
  'http-connection-rate-per-ip': integer(
    0,
    [0, INT_MAX],
    'New HTTP connections per IP address (IPv6: per /64). The default leaves out signed-in users, and allows a burst of 1,000. A value that you set counts all clients, with bursts of twice the rate. For the backend API, only failed logins count. 0 is unlimited.',
    { beyondLoopback: '50', unit: 'per second' },
  ),
  'admin-insecure': boolean(
    'no',
    'Allow `admin-bind` on a public interface without TLS, and serve `/metrics` there without a token.',
    AT_START,
  ),
  'metrics-token': string(
    '',
    'Token required by `/metrics`, sent as a Bearer token or Basic password. Not allowed on the command line.',
    { secret: true, sensitive: true, credential: 'metrics token' },
  ),
  'metrics-token-file': string('', 'File with the token required by `/metrics`.', {
    ...SECRET_FILE,
    credential: 'metrics token',
  }),
  'trusted-proxies': list(
    '',
    'Proxies (CIDR) trusted to send X-Forwarded-For, X-Forwarded-Host and, with `proxy-protocol yes`, PROXY headers.',
    { ...AT_START, check: checkNetworks },
  ),
  'trusted-proxy-hops': integer(
    0,
    [0, 10],
    'Number of HTTP proxies in front of the server that are trusted whatever their addresses. Use it only if no client can bypass them.',
    AT_START,
  ),
  'client-ip-header': string(
    '',
    'Header in which the proxy names the client, such as `Fly-Client-IP`, instead of X-Forwarded-For. The proxy must overwrite it. Without `trusted-proxies`, it counts from any address.',
    {
      ...AT_START,
      check: ([name = '']) =>
        /^[\w-]*$/.test(name) ? undefined : 'argument must be the name of a header',
    },
  ),
  'http-proxy-idle-timeout': integer(
    75,
    [1, 86_400],
    "Time that an HTTP connection from a trusted proxy may stay idle between requests. Set it above the proxy's own idle timeout.",
    { unit: 'seconds' },
  ),
}

/** Publishing by HTTP requests, and streams of events, on the public listener. */
export const HTTP_MESSAGES = {
  'http-events-path': string(
    '/events',
    'Path of the server-sent events endpoint. Empty disables it.',
    { ...AT_START, check: httpPathProblem },
  ),
  'http-publish-path': string(
    '/publish',
    'Path of the publish endpoint, as in `POST /publish/<channel>`. Empty disables it.',
    { ...AT_START, check: httpPathProblem },
  ),
  'http-history-path': string(
    '/history',
    'Path of the history endpoint, as in `GET /history/<channel>`. It needs a `history` rule. Empty disables it.',
    { ...AT_START, check: httpPathProblem },
  ),
  'http-presence-path': string(
    '/presence',
    'Path of the endpoint that sets presence state, as in `POST /presence/<channel>`. It needs a `presence` rule. Empty disables it.',
    { ...AT_START, check: httpPathProblem },
  ),
  'http-api': boolean(
    'no',
    'Also serve the backend API on the public listener, or in the plugin. The admin listener always serves it.',
    AT_START,
  ),
  'http-api-users': list(
    '',
    'The only users whose password works for `http-api`. If empty, all password users except `default`.',
    AT_START,
  ),
  'http-api-path': string(
    '/api',
    'Path of `http-api`, as in `POST /api/<operation>`. For `respcast/backend`, it must end in `/api`.',
    { ...AT_START, check: httpPathProblem },
  ),
  'http-max-payload': memory('64kb', 'Maximum body size of a publish or backend API request.', {
    range: [1024, INT_MAX],
  }),
  'http-publish-rate-per-ip': integer(
    0,
    [0, INT_MAX],
    'HTTP publishes, including failed attempts, per IP address (IPv6: per /64). The default leaves out signed-in users, and a value that you set counts all clients. 0 is unlimited.',
    { beyondLoopback: '200', unit: 'per second' },
  ),
  'http-publish-rate-per-user': integer(
    0,
    [0, INT_MAX],
    'HTTP publishes per user name. 0 is unlimited.',
    { beyondLoopback: '50', unit: 'per second' },
  ),
  'http-max-unsent-per-user': memory(
    '16mb',
    "Unsent history responses of one user. The user's further requests wait. 0 is unlimited.",
  ),
  'http-max-unsent': memory(
    '128mb',
    'Unsent history responses of all users. Beyond it, the oldest loses its connection. 0 is unlimited.',
  ),
  'http-idempotency-window': seconds(
    300,
    'How long a repeated `Idempotency-Key` or `XPUBLISH` id is answered without publishing again. 0 ignores the header, and disables `XPUBLISH`.',
  ),
}

/** WebSocket: origins, credentials, and limits of one connection. */
export const WEBSOCKET = {
  'ws-path': string('/ws', 'Path of the WebSocket endpoint on both HTTP listeners.', {
    ...AT_START,
    check: ([path]) =>
      path?.startsWith('/') ? undefined : 'argument must be a path that starts with /',
  }),
  'ws-allowed-origins': list(
    '',
    'Allowed origins, such as `https://app.example.com`, `https://pr-*.example.com` (the `*` stays within one label), `self` for the same origin, or `*`. Empty means `self`, and only works on loopback.',
    { check: originProblem },
  ),
  'ws-password-auth': boolean(
    'no',
    'Allow ACL users to log in with a password on the public listener.',
  ),
  'ws-token-cookie': string(
    '',
    'Name of a cookie to read the token from. Requires `ws-allowed-origins` without `*` or `self`.',
  ),
  'ws-token-query': boolean('no', 'Accept a token in the query string. Proxies may log it.'),
  'auth-timeout': seconds(
    5,
    'Login timeout for WebSockets, after which they are closed with 4408.',
    {
      min: 1,
    },
  ),
  'ws-revocation': choice(
    'close',
    ['close', 'unsubscribe'],
    'Whether a WebSocket that loses a channel permission is closed or only unsubscribed.',
  ),
  'ws-ping-interval': seconds(25, 'Maximum time between pings. 0 disables pings.'),
  'ws-pong-timeout': seconds(10, 'How long a client has to answer a ping.', { min: 1 }),
  'ws-permessage-deflate': boolean(
    'no',
    'Compress messages of 1 KB or more, once for all subscribers, and accept compressed commands.',
    AT_START,
  ),
  'ws-max-payload': memory('64kb', 'Maximum size of a message or command from a WebSocket.', {
    range: [1024, INT_MAX],
  }),
  'ws-max-arguments': integer(128, [8, INT_MAX], 'Maximum arguments per WebSocket command.'),
  'ws-max-message-out': memory(
    '16mb',
    'Larger messages are not delivered to WebSockets. 0 is unlimited.',
  ),
  'ws-max-subscriptions': integer(
    512,
    [0, INT_MAX],
    'Maximum channels, shard channels, followed channels and watched rooms per WebSocket. 0 is unlimited.',
  ),
  'ws-max-patterns': integer(16, [0, INT_MAX], 'Maximum patterns per WebSocket. 0 is unlimited.'),
  'ws-max-distinct-patterns': integer(
    10_000,
    [0, INT_MAX],
    'Server-wide maximum of distinct patterns that only WebSockets subscribe to. 0 is unlimited.',
  ),
  'ws-pattern-steps': integer(
    1_000_000,
    [0, INT_MAX],
    'Matching budget per message for expensive WebSocket patterns, in steps of about 2 ns. Patterns over the budget are dropped. 0 is unlimited.',
  ),
  'ws-max-pattern-length': memory('512', 'Maximum pattern length for WebSockets. 0 is unlimited.'),
  'ws-max-connections-per-ip': integer(
    0,
    [0, INT_MAX],
    'Maximum WebSockets and event streams per IP address (IPv6: per /64). The default counts only guests, and a value that you set counts all clients. 0 is unlimited.',
    { beyondLoopback: '256' },
  ),
  'ws-max-unauthenticated': integer(
    1_000,
    [0, INT_MAX],
    'Maximum unauthenticated WebSockets on the public listener. A new connection evicts the oldest. 0 is unlimited.',
  ),
  'ws-max-unauthenticated-per-ip': integer(
    250,
    [0, INT_MAX],
    'Like `ws-max-unauthenticated`, per IP address (IPv6: per /64). The default applies only once that limit is reached. 0 is unlimited.',
  ),
  'ws-max-connections-per-user': integer(
    0,
    [0, INT_MAX],
    'Maximum WebSockets per user name. 0 is unlimited.',
    { beyondLoopback: '32' },
  ),
  'ws-max-queued-commands': integer(
    128,
    [0, INT_MAX],
    'Maximum commands per transaction for WebSockets. 0 is unlimited.',
  ),
  'ws-turn-budget': integer(
    1_000,
    [0, INT_MAX],
    'Processing time for one WebSocket before it yields to other connections. 0 is unlimited.',
    { unit: 'microseconds' },
  ),
  'ws-command-rate': integer(0, [0, INT_MAX], 'Commands per WebSocket. 0 is unlimited.', {
    beyondLoopback: '100',
    unit: 'per second',
  }),
  'ws-publish-rate': integer(0, [0, INT_MAX], 'Publishes per WebSocket. 0 is unlimited.', {
    beyondLoopback: `${PUBLIC_PUBLISH_RATE}`,
    unit: 'per second',
  }),
  'ws-subscription-rate': integer(
    0,
    [0, INT_MAX],
    'New subscriptions per WebSocket, or token session over RESP. A gateway also counts history reads, and HTTP requests per user and address. 0 is unlimited.',
    { beyondLoopback: '200', unit: 'per second' },
  ),
  'ws-input-rate': memory('0', 'Bytes received per WebSocket. 0 is unlimited.', {
    beyondLoopback: `${PUBLIC_INPUT_MB}mb`,
    unit: 'bytes per second',
  }),
  'reply-rate-per-user': memory(
    '0',
    'Large replies, replays and snapshots that a browser or token user asks for from one IP address. Further requests wait. 0 is unlimited.',
    { beyondLoopback: '8mb', unit: 'bytes per second' },
  ),
}

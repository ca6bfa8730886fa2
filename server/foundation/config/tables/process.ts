import {
  AT_START,
  IMMUTABLE,
  INT_MAX,
  LONG_MAX,
  UINT_MAX,
  boolean,
  choice,
  flags,
  integer,
  lines,
  list,
  memory,
  seconds,
  string,
  withoutEffect,
} from '../spec.ts'
import { checkOomScores, checkShutdown, checkTitle } from '../checks.ts'

const FACILITIES = [
  'user',
  'local0',
  'local1',
  'local2',
  'local3',
  'local4',
  'local5',
  'local6',
  'local7',
] as const
/** Modules that Redis comes with since 8.0: types of data, which there are none of here. */
const MODULES_OF_DATA = ['redisbloom.so', 'redisearch.so', 'redistimeseries.so', 'rejson.so']

const SHUTDOWN = ['default', 'save', 'nosave', 'now', 'force']

export const MAX_WORKERS = 128

/** The process: its folder, its log and its end. */
export const PROCESS = {
  dir: string('./', 'Data directory. Relative file paths are resolved against it.', {
    ...AT_START,
    protected: true,
    file: { kind: 'directory', content: 'trusted' },
    check: ([path]) => (path === '' ? 'No such file or directory' : undefined),
  }),
  include: lines(
    'Includes another file at this position, relative to the startup directory. Globs are allowed.',
    {
      ...AT_START,
      fileOnly: true,
      check: (words) => (words.length === 1 ? undefined : 'wrong number of arguments'),
    },
  ),
  platform: boolean(
    'no',
    'Use the defaults and variables for a hosting platform. On the command line, `--platform` is enough.',
    AT_START,
  ),
  workers: string(
    '1',
    `Number of gateway processes that share the ports, up to ${MAX_WORKERS}, or \`auto\` for one per CPU. Requires \`upstream\`. Worker i listens on \`admin-port\` + i.`,
    {
      ...AT_START,
      check: ([text = '']) =>
        /^auto$/i.test(text) || (/^[1-9]\d*$/.test(text) && Number(text) <= MAX_WORKERS)
          ? undefined
          : `argument must be 'auto' or a number from 1 to ${MAX_WORKERS}`,
    },
  ),
  pidfile: string(
    '',
    'File that contains the process ID while the server runs. Empty disables it.',
    { ...AT_START, file: { kind: 'output' } },
  ),
  logfile: string('', 'Log file. Empty logs to standard output.', {
    ...AT_START,
    file: { kind: 'output' },
  }),
  loglevel: choice(
    'notice',
    ['debug', 'verbose', 'notice', 'warning', 'nothing'],
    'Log verbosity.',
  ),
  'hide-user-data-from-log': boolean(
    'no',
    'Keep channel names, user names and arguments out of the log.',
  ),
  databases: integer(
    16,
    [1, INT_MAX],
    'Number of databases that SELECT accepts. None of them stores keys.',
    AT_START,
  ),
  'drain-grace-seconds': seconds(
    5,
    'How long a draining server still accepts connections, so that the load balancer notices the 503 from `/readyz`.',
  ),
  'drain-seconds': seconds(
    30,
    'Period after `drain-grace-seconds` over which clients are gradually disconnected, so that they move to other servers. 0 disconnects all at once. With no other gateway to move to, a signal drains only if you set one of the two.',
  ),
  'stop-timeout': integer(
    0,
    [0, 86_400],
    'How long the process waits for slow clients, hooks and the upstream after the drain, before it exits. 0 is unlimited.',
    { unit: 'seconds' },
  ),
}

/** Parts of a Redis process that this server does not have. */
export const PROCESS_WITHOUT_EFFECT = withoutEffect({
  lookahead: integer(16, [1, INT_MAX], 'Pipelined commands parsed ahead.'),
  'slowlog-entry-max-argc': integer(32, [1, INT_MAX], 'Arguments in a slow log entry.'),
  'slowlog-entry-max-string-len': integer(128, [1, INT_MAX], 'Argument length in the slow log.'),
  daemonize: boolean('no', 'Run in the background. Use a supervisor.', IMMUTABLE),
  supervised: choice('no', ['upstart', 'systemd', 'auto', 'no'], 'Kind of supervisor.', IMMUTABLE),
  'syslog-enabled': boolean('no', 'Log to syslog.', IMMUTABLE),
  'syslog-ident': string('redis', 'Name in syslog.', IMMUTABLE),
  'syslog-facility': choice('local0', FACILITIES, 'Facility in syslog.', IMMUTABLE),
  'log-format': choice('legacy', ['legacy', 'logfmt', 'json'], 'Form of log lines (Valkey).'),
  'log-timestamp-format': choice(
    'legacy',
    ['legacy', 'iso8601', 'milliseconds'],
    'Time in log lines (Valkey).',
  ),
  'always-show-logo': boolean('no', 'Print a logo.', IMMUTABLE),
  'set-proc-title': boolean('yes', 'Change the process title.', IMMUTABLE),
  'proc-title-template': string('{title} {listen-addr} {server-mode}', 'Process title.', {
    check: checkTitle,
  }),
  'locale-collate': string('', 'Locale for comparing strings.'),
  'availability-zone': string('', 'Zone, told to clients (Valkey).'),
  'extended-redis-compatibility': boolean(
    'no',
    'Call oneself Redis (Valkey); this server always does.',
  ),
  'crash-log-enabled': boolean('yes', 'Write a crash report.'),
  'crash-memcheck-enabled': boolean('yes', 'Test memory after a crash.'),
  'use-exit-on-panic': boolean('no', 'Exit instead of abort.', { hidden: true }),
  'enable-debug-assert': boolean('no', 'Assertions for debugging (Valkey).', {
    ...IMMUTABLE,
    hidden: true,
  }),
  'debug-context': string('', 'Text for crash reports (Valkey).', { hidden: true }),
  'watchdog-period': integer(0, [0, INT_MAX], 'Software watchdog.', {
    hidden: true,
    unit: 'milliseconds',
  }),
  'req-res-logfile': string('', 'Log of requests and replies.', { ...IMMUTABLE, hidden: true }),
  'client-default-resp': integer(2, [2, 3], 'Protocol of a new connection.', {
    ...IMMUTABLE,
    hidden: true,
  }),
  'disable-thp': boolean('yes', 'Turn off transparent huge pages.', IMMUTABLE),
  'ignore-warnings': string('', 'Warnings at start to pass over.'),
  'server-cpulist': string('', 'CPUs of the main thread.', {
    ...IMMUTABLE,
    aliases: ['server_cpulist'],
  }),
  'bio-cpulist': string('', 'CPUs of background threads.', {
    ...IMMUTABLE,
    aliases: ['bio_cpulist'],
  }),
  'oom-score-adj': choice(
    'no',
    ['no', 'yes', 'relative', 'absolute'],
    "Adjust the kernel's choice when out of memory.",
  ),
  'oom-score-adj-values': list('0 200 800', 'Adjustments: server, replica, child.', {
    check: checkOomScores,
    singleSpaces: true,
  }),
  'shutdown-timeout': seconds(10, 'Wait for replicas at shutdown.'),
  'shutdown-on-sigint': flags('default', SHUTDOWN, 'How SIGINT shuts down.', {
    check: checkShutdown,
  }),
  'shutdown-on-sigterm': flags('default', SHUTDOWN, 'How SIGTERM shuts down.', {
    check: checkShutdown,
  }),
  'jemalloc-bg-thread': boolean('yes', 'Background thread of the allocator.'),
  hz: integer(10, [0, INT_MAX], 'Rate of background tasks.', {
    unit: 'per second',
    clamp: [1, 500],
  }),
  'dynamic-hz': boolean('yes', 'Adapt `hz` to the number of clients.'),
  'busy-reply-threshold': integer(5000, [0, LONG_MAX], 'Run time of a script before BUSY.', {
    aliases: ['lua-time-limit'],
    unit: 'milliseconds',
  }),
  'lua-enable-insecure-api': boolean('no', 'Old script functions (Valkey).', {
    aliases: ['lua-enable-deprecated-api'],
  }),
  'io-threads': integer(1, [1, 256], 'Threads for input and output.', IMMUTABLE),
  'io-threads-do-reads': boolean('no', 'Threads for input too.', IMMUTABLE),
  'io-threads-always-active': boolean('no', 'Keep threads awake (Valkey).', { hidden: true }),
  'events-per-io-thread': integer(2, [0, INT_MAX], 'Events per thread (Valkey).', { hidden: true }),
  'prefetch-batch-max-size': integer(16, [0, 128], 'Keys fetched ahead (Valkey).'),
  'min-io-threads-avoid-copy-reply': integer(
    7,
    [0, INT_MAX],
    'Threads for sharing payloads (Valkey).',
    {
      hidden: true,
    },
  ),
  'min-string-size-avoid-copy-reply-threaded': memory(
    '64kb',
    'Payloads shared with threads (Valkey).',
    {
      hidden: true,
    },
  ),
  unixsocketgroup: string('', 'Group of the Unix socket (Valkey).', {
    ...IMMUTABLE,
    closes: {
      harmless: [''],
      why: 'not supported, so the Unix socket would keep the group of the process, whose members could connect',
      remedy:
        'Run the server with that group, or put the socket in a directory that only the group can access.',
    },
  }),
  'bind-source-addr': string('', 'Address of outgoing connections.'),
  'socket-mark-id': integer(0, [0, UINT_MAX], 'Mark of listening sockets.', {
    ...IMMUTABLE,
    closes: {
      harmless: ['0'],
      why: 'not supported, so firewall rules that match the socket mark would not apply',
      remedy: 'Match ports in the firewall, and remove the directive.',
    },
  }),
  mptcp: boolean('no', 'Multipath TCP (Valkey).', IMMUTABLE),
  'rdma-bind': string('', 'Addresses for RDMA (Valkey).'),
  'rdma-port': integer(0, [0, 65_535], 'Port for RDMA (Valkey).'),
  'rdma-rx-size': memory('1mb', 'Receive buffer for RDMA (Valkey).', IMMUTABLE),
  'rdma-completion-vector': integer(
    -1,
    [-1, INT_MAX],
    'Completion vector for RDMA (Valkey).',
    IMMUTABLE,
  ),
  'max-new-connections-per-cycle': integer(10, [1, 1000], 'Connections accepted in one turn.'),
  'max-new-tls-connections-per-cycle': integer(
    1,
    [1, 1000],
    'TLS connections accepted in one turn.',
  ),
  'commandlog-request-larger-than': integer(
    1_048_576,
    [-1, LONG_MAX],
    'Size of a logged request (Valkey).',
  ),
  'commandlog-large-request-max-len': integer(
    128,
    [0, LONG_MAX],
    'Entries of large requests (Valkey).',
  ),
  'commandlog-reply-larger-than': integer(
    1_048_576,
    [-1, LONG_MAX],
    'Size of a logged reply (Valkey).',
  ),
  'commandlog-large-reply-max-len': integer(
    128,
    [0, LONG_MAX],
    'Entries of large replies (Valkey).',
  ),
  'tracking-table-max-keys': integer(1_000_000, [0, LONG_MAX], 'Keys tracked for client caches.'),
  'enable-debug-command': choice('no', ['no', 'yes', 'local'], 'Who may DEBUG.', IMMUTABLE),
  'enable-module-command': choice('no', ['no', 'yes', 'local'], 'Who may MODULE.', IMMUTABLE),
  loadmodule: lines('Loads a module.', {
    mutable: false,
    fileOnly: true,
    closes: {
      harmless: MODULES_OF_DATA,
      why: 'modules are not supported, so any command or login restrictions of the module would not apply',
      remedy: 'Restrict users with ACL rules, and remove the line.',
    },
  }),
  'tls-dh-params-file': string('', 'Diffie-Hellman parameters.'),
  'tls-session-cache-size': integer(20_480, [0, INT_MAX], 'Sessions cached.'),
  'tls-auth-clients-user': choice('off', ['off', 'CN', 'URI'], 'Log in by certificate (Valkey).', {
    closes: {
      harmless: ['off'],
      why: 'certificate login is not supported, so clients would get the permissions of the default user',
      remedy: 'Disable the default user, have clients use AUTH, and remove the directive.',
    },
  }),
  'tls-auto-reload-interval': seconds(0, 'Reload certificates periodically (Valkey).', {
    closes: {
      harmless: ['0'],
      why: 'automatic reload is not supported, so a removed CA would remain trusted',
      remedy: 'Send SIGHUP after changing the files, and remove the directive.',
    },
  }),
})

// Every command and its flags. The parser, the help, the manual page and the completions derive from these rows.

import { MAX_INFO_BYTES } from '../../../../shared/token/claims.ts'
import { REMOTE_COMMANDS } from '../remote/syntax.ts'
import type { Command, Flag } from './command.ts'

/** The shells that have a completion script. */
export const SHELLS = ['bash', 'zsh', 'fish'] as const

const FILE = { term: '[file]', text: 'The configuration file.' }

const CONFIGURATION = [
  FILE,
  { term: '[--directive value ...]', text: 'Directives that override the file and environment.' },
]

const TOKEN = {
  term: '<token>',
  text: 'Pass - to read it from standard input, which hides it from other local users.',
}

const OFFLINE = 'It works offline, and applies the revocations stored in dir.'

const TOKEN_CONFIGURATION = `Without a file, it uses ./respcast.conf if that exists, and otherwise the development profile. That
  profile's own tokens keep using it, and so does mint with --role demo or next to .respcast/dev-key. With --platform, it uses that
  profile's variables. Notes and warnings go to standard error.`

const flag = <Name extends string>(name: Name, value: string, text: string) => ({
  name,
  value,
  text,
})

const list = <Name extends string>(name: Name, value: string, text: string) =>
  ({ name, value, text, isRepeatable: true }) as const

const words = <F extends Flag>(row: F) => ({ ...row, takesWords: true }) as const

/** The server. Its flags are the directives that people set first, with example values; the configuration parses them. */
export const SERVE = {
  name: 'serve',
  group: 'server',
  summary: 'Starts the server. The word is optional.',
  operands: CONFIGURATION,
  directives: 'all',
  flags: [
    flag('--port', '6380', 'RESP port for backends.'),
    flag('--http-port', '8080', 'WebSocket and HTTP port for browsers.'),
    flag('--admin-port', '8081', 'Port of the console and /metrics.'),
    flag('--http-bind', '0.0.0.0', 'Addresses for browsers. Default: loopback.'),
    flag('--ws-allowed-origins', 'https://app.example', 'Origins of the pages that may connect.'),
    flag('--upstream', 'redis://127.0.0.1:6379', 'Run in front of this Redis or Valkey.'),
    flag('--workers', 'auto', 'Use all cores. It needs an upstream.'),
    flag('--history', "'room:*'", 'Keep messages, so that clients can resume.'),
    flag('--presence', "'room:*'", 'Track who is subscribed.'),
    flag('--loglevel', 'verbose', 'Log more, or less with warning.'),
    { name: '--platform', text: 'Start on a hosting platform, with the variables of init --env.' },
  ],
} as const satisfies Command

/** `respcast init` */
export const INIT = {
  name: 'init',
  group: 'server',
  summary: 'Creates a starter configuration, signing secret and users.',
  operands: [{ term: '[folder]', text: 'Where the files go. Default: the current folder.' }],
  isOperandFirst: true,
  flags: [
    list(
      '--channels',
      '<patterns>',
      "Your application's channels, such as 'room:*,org:*'. Default: those of the guides.",
    ),
    words(list('--origin', '<origins>', "Your pages' origins, such as https://app.example.com.")),
    words(
      list(
        '--history',
        '[patterns]',
        "Keep these channels' messages and senders. A pattern can have options: 'room:* count 200 sender no'.",
      ),
    ),
    words(list('--presence', '[patterns]', 'Track who is subscribed to these channels.')),
    words(
      list(
        '--hook',
        '[pattern] <url>',
        'Let your backend check messages from browsers. Creates hook-secret.',
      ),
    ),
    words(flag('--issuer', '<text>', 'The iss claim of your tokens. Default: respcast.')),
    words(flag('--audience', '<text>', 'The aud claim of your tokens. Default: respcast.')),
    words({ name: '--env', text: 'Print the variables for --platform; write no files.' } as const),
  ],
  notes: [
    'Separate several values with commas, or repeat the flag. Without a pattern, a flag applies to all your channels.',
    `It writes respcast.conf, users.acl with an admin user, a backend user and a role, backend-password, backend.env, and jwt-secret,
    the token signing secret. Existing files are never overwritten.`,
  ],
} as const satisfies Command

/** `respcast --check` */
export const CHECK = {
  name: '--check',
  group: 'server',
  summary: 'Validates a configuration, and prints security warnings.',
  operands: CONFIGURATION,
  directives: 'all',
  flags: [{ name: '--strict', text: 'Treat warnings as errors.' }],
  notes: ['It does not start a server.'],
} as const satisfies Command

/** `respcast upstream-user` */
export const UPSTREAM_USER = {
  name: 'upstream-user',
  group: 'server',
  summary: "Prints the ACL command for the gateways' user in Redis or Valkey.",
  operands: CONFIGURATION,
  directives: 'all',
  flags: [],
  notes: [
    `The ACL SETUSER command grants exactly what the configuration needs. If the configuration has upstream-user and its password, the
    command has that password's hash, and is safe to repeat. Otherwise it has a new random password. Nothing is changed or contacted.`,
  ],
} as const satisfies Command

/** `respcast outbox schema` */
export const OUTBOX_SCHEMA = {
  name: 'outbox schema',
  group: 'server',
  summary: 'Prints the SQL that creates the outbox in PostgreSQL.',
  operands: [],
  flags: [],
  notes: ['It is safe to run the SQL again. Nothing is changed or contacted.'],
  examples: ['outbox schema > migration.sql'],
} as const satisfies Command

/** `respcast healthcheck` */
export const HEALTHCHECK = {
  name: 'healthcheck',
  group: 'diagnostics',
  summary: 'Checks whether a server is ready.',
  operands: CONFIGURATION,
  directives: 'all',
  flags: [
    {
      name: '--healthz',
      text: 'Fail only before the server is first ready, and while it drains. Use it where a failure causes a restart.',
    },
  ],
  notes: [
    `It asks at the admin-bind and admin-port of the configuration. It exits with 0 if the server is ready, with 1 if not, and with 2 if
    the admin listener is disabled. With --platform it asks the public port.`,
  ],
} as const satisfies Command

/** `respcast token mint` */
export const MINT = {
  name: 'token mint',
  group: 'tokens',
  summary: 'Signs a token with the secret of a configured issuer.',
  operands: [FILE],
  isOperandFirst: true,
  flags: [
    flag('--sub', '<text>', 'The subject. Required.'),
    flag('--ttl', '<seconds>', 'The lifetime, also as 15m or 1h. Default: 3600.'),
    list('--role', '<name>', 'A role, such as member.'),
    list('--channel', '<pattern>', 'Allow subscribing and publishing.'),
    list('--subscribe', '<pattern>', 'Allow subscribing only.'),
    list('--publish', '<pattern>', 'Allow publishing only.'),
    list('--presence', '<pattern>', 'Allow the PRESENCE commands.'),
    list('--deny', '<pattern>', 'Deny a channel, overriding any grant.'),
    flag('--group', '<name>', 'A group, for revoking many tokens at once.'),
    flag('--info', '<json>', `What presence shows of the user, at most ${MAX_INFO_BYTES} bytes.`),
    flag('--jti', '<id>', 'The token ID.'),
    flag('--iss', '<text>', 'The issuer. Default: the configured one.'),
    flag('--aud', '<text>', 'The audience. Default: the configured one.'),
    list('--claim', '<name>=<json>', 'A custom claim, for placeholders in roles.'),
    { name: '--platform', text: 'Use the variables of respcast --platform.' },
  ],
  notes: ['It fails if the server would reject the token.', TOKEN_CONFIGURATION],
  examples: ['token mint --sub 42 --role member --channel room:7'],
} as const satisfies Command

/** `respcast token verify` */
export const VERIFY = {
  name: 'token verify',
  group: 'tokens',
  summary: 'Reports whether a token is accepted, and for which channels.',
  operands: [TOKEN, ...CONFIGURATION],
  directives: 'all',
  flags: [],
  notes: [OFFLINE, TOKEN_CONFIGURATION],
} as const satisfies Command

/** `respcast token explain` */
export const EXPLAIN = {
  ...VERIFY,
  name: 'token explain',
  summary: 'Shows why a token, or its command, is allowed or denied.',
  operands: [
    ...VERIFY.operands,
    { term: '[-- <command> <arg> ...]', text: 'A command to run with the token.' },
  ],
  examples: ['token explain - respcast.conf -- SUBSCRIBE room:7'],
} as const satisfies Command

/** The commands that do not derive from the backend operations. `commands.ts` has the function of each. */
export const LOCAL_COMMANDS = [
  SERVE,
  INIT,
  CHECK,
  UPSTREAM_USER,
  { name: 'outbox', summary: 'Sets up the outbox in PostgreSQL.', operands: [], flags: [] },
  OUTBOX_SCHEMA,
  HEALTHCHECK,
  {
    name: 'token',
    summary: 'Mints, verifies and explains tokens.',
    operands: [],
    flags: [],
  },
  MINT,
  VERIFY,
  EXPLAIN,
  {
    name: 'help',
    aliases: ['--help', '-h'],
    group: 'about',
    summary: 'Prints the usage, or that of a command.',
    operands: [{ term: '[command]', text: 'The name of a command.', completes: 'commands' }],
    flags: [],
  },
  {
    name: 'man',
    group: 'about',
    summary: 'Prints the manual page.',
    operands: [],
    flags: [],
    examples: ['man | man -l -'],
  },
  {
    name: 'completion',
    group: 'about',
    summary: 'Prints a shell completion script.',
    operands: [{ term: SHELLS.join('|'), text: 'Your shell.', completes: SHELLS }],
    flags: [],
    examples: [
      'completion bash > /etc/bash_completion.d/respcast',
      'completion zsh > "${fpath[1]}/_respcast"',
      'completion fish > ~/.config/fish/completions/respcast.fish',
    ],
  },
  {
    name: 'version',
    aliases: ['--version', '-v'],
    group: 'about',
    summary: 'Prints the version.',
    operands: [],
    flags: [],
  },
] as const satisfies readonly Command[]

/** All commands. */
export const COMMANDS: readonly Command[] = [...LOCAL_COMMANDS, ...REMOTE_COMMANDS]

/** Whole command lines, each with its purpose. */
export const EXAMPLES: readonly (readonly [command: string, text: string])[] = [
  ['respcast --port 7000 --http-port 9000', 'Try it on other ports, without a configuration'],
  ['respcast publish news hello', 'Publish a message, and print the receiver count'],
  ['respcast ban 42 --for 1h', 'Disconnect a user, and reject their tokens for an hour'],
  ['respcast init && respcast respcast.conf', 'Create a configuration, and start the server'],
  [
    'respcast token mint respcast.conf --sub 42 --role member --channel room:7',
    'Mint a token for a browser',
  ],
  ['respcast token verify <token> respcast.conf', 'See what a token may do, or why it is rejected'],
]

/** Finds the command with which a command line starts. A subcommand takes precedence. */
export function findCommand([first = '', second]: readonly string[]): Command | undefined {
  return (
    COMMANDS.find(({ name }) => name === `${first} ${second}`) ??
    COMMANDS.find(({ name, aliases }) => name === first || aliases?.includes(first))
  )
}

/** Returns the commands whose name continues that of another. */
export function subcommandsOf(parent: Command): Command[] {
  return COMMANDS.filter(({ name }) => name.startsWith(`${parent.name} `))
}

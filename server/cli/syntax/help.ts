import { REMOTE_COMMANDS } from '../remote/syntax.ts'
import { synopsisOf } from '../remote/usage.ts'

/** First words of the command line other than {@link REMOTE_COMMANDS}, with a line of help each. */
export const COMMANDS: readonly (readonly [name: string, text: string])[] = [
  ['serve', 'start the server; the word is optional'],
  ['init', 'create a starter configuration, signing secret and users'],
  ['token', 'mint, verify and explain tokens'],
  ['healthcheck', 'check whether a running server is ready'],
  ['upstream-user', "print the ACL command for the gateways' user in Redis or Valkey"],
  ['completion', 'print a shell completion script'],
  ['man', 'print the manual page'],
  ['help', 'print the usage, or that of a command'],
  ['version', 'print the version'],
]

/** The directives that people set first, as flags with an example value. */
export const COMMON_FLAGS: readonly (readonly [flag: string, example: string, text: string])[] = [
  ['--port', '6380', 'RESP port for backends'],
  ['--http-port', '8080', 'WebSocket and HTTP port for browsers'],
  ['--admin-port', '8081', 'port of the console and /metrics'],
  ['--http-bind', '0.0.0.0', 'addresses for browsers; loopback by default'],
  ['--ws-allowed-origins', 'https://app.example', 'origins of the pages that may connect'],
  ['--upstream', 'redis://127.0.0.1:6379', 'run in front of this Redis or Valkey'],
  ['--workers', 'auto', 'use all cores; needs an upstream'],
  ['--history', "'room:*'", 'keep messages, so that clients can resume'],
  ['--presence', "'room:*'", 'track who is subscribed'],
  ['--loglevel', 'verbose', 'log more, or less with warning'],
]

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

/** The text of `respcast --help`. */
export const HELP = `Respcast: Redis Pub/Sub that browsers can join.

Usage: respcast [file] [--directive value ...]   start the server (the development profile if unconfigured)
       respcast --platform                       start on a hosting platform, with the variables of init --env
       respcast init [folder]                    create a starter configuration, signing secret and users
       respcast --check [--strict] [file] [...]  validate a configuration and print security warnings
       respcast token mint|verify|explain ...    create, verify or explain a token (see respcast token --help)
       respcast healthcheck [file] [...]         check whether a running server is ready
       respcast upstream-user [file] [...]       print the ACL command for the gateways' user in Redis or Valkey
       respcast completion bash|zsh|fish         print a shell completion script
       respcast man                              print the manual page: respcast man | man -l -
       respcast version | help [command]

Commands for a running server (see respcast <command> --help):
${REMOTE_COMMANDS.map((syntax) => `  ${synopsisOf(syntax).padEnd(36)} ${syntax.summary}`).join('\n')}

Common flags:
${COMMON_FLAGS.map(([flag, example, text]) => `  ${`${flag} ${example}`.padEnd(46)} ${text}`).join('\n')}

Examples:
${EXAMPLES.map(([command, text]) => `  # ${text}\n  ${command}`).join('\n')}

Set a directive in the file (redis.conf syntax), as RESPCAST_CONF_NAME in the environment, or as --name value or --name=value.
See respcast man or docs/directives.md for all directives.
`

import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { EVENT_FEED, EVENT_PREFIX } from '../../shared/event-channels.ts'
import { hashPassword } from '../acl/password.ts'
import { RespcastError } from '../base/errors.ts'
import { SECRET_MODE } from '../storage/files.ts'
import { separateValues } from './flags.ts'
import { BACKEND_ENV, backendEnvText } from './backend-env.ts'

/** The text of `--help`. */
export const USAGE = `Usage: respcast init [folder] [--issuer <text>] [--audience <text>]

Creates a starter configuration in a folder (by default the current one): respcast.conf, users.acl with an admin user, a backend
user and a role, backend-password, backend.env, and jwt-secret, the token signing secret. Existing files are never overwritten.

  --issuer <text>    the expected iss claim of your tokens, respcast by default
  --audience <text>  the expected aud claim of your tokens, respcast by default
`

/** Flags of `respcast init`, each followed by its value. */
export const INIT_FLAGS: readonly string[] = ['--issuer', '--audience']

/** The name of the configuration file that `respcast init` writes. */
export const CONFIGURATION = 'respcast.conf'
const USERS = 'users.acl'
const SECRET = 'jwt-secret'

/** The name of the file with the password of the user `backend`. */
export const BACKEND_PASSWORD = 'backend-password'

/** The role of the first tokens. */
const ROLE = 'member'

/** The user with the most that tokens may grant. */
const CEILING = 'browsers'

/** The channels of the README, the guides and `respcast bench`. Tokens may be granted them, and the backend may publish to them. */
const CHANNELS = '&news &news:* &room:* &user:* &typing:* &ticker &ticker:* &answer:* &bench:*'

/** PSUBSCRIBE needs a rule that equals its pattern, so the pattern of docs/presence.md has its own. */
const EVENT_CHANNELS = `&${EVENT_PREFIX}* &${EVENT_PREFIX}*:room:*`

/** Answers to the flags of `respcast init`. */
interface InitOptions {
  readonly folder: string
  readonly issuer: string
  readonly audience: string
}

/**
 * `respcast init [folder] [--issuer text] [--audience text]`.
 *
 * @returns The exit code: 0, or 2 for a command line that is not understood.
 * @throws RespcastError `ERR_DATA_DIR`: one of the files is there, or cannot be written. None is written then.
 */
export function init(args: readonly string[]): number {
  const options = readOptions(args)
  if (options === undefined) {
    const isAsked = args.includes('--help')
    ;(isAsked ? process.stdout : process.stderr).write(USAGE)
    return isAsked ? 0 : 2
  }
  const folder = resolve(options.folder)
  const password = randomBytes(12).toString('base64url')
  const backendPassword = randomBytes(16).toString('hex')
  const secret = randomBytes(32).toString('base64url')
  const files: readonly (readonly [string, string])[] = [
    [SECRET, `${secret}\n`],
    [BACKEND_PASSWORD, `${backendPassword}\n`],
    [USERS, usersText(password, backendPassword)],
    [CONFIGURATION, configurationText(options)],
    [BACKEND_ENV, backendEnvText(options, backendPassword, secret)],
  ]
  const present = files.map(([name]) => join(folder, name)).find((path) => existsSync(path))
  if (present !== undefined) {
    throw new RespcastError(
      'ERR_DATA_DIR',
      `${present} already exists; no files were written. Choose another folder: respcast init <folder>`,
    )
  }
  const written: string[] = []
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    for (const [name, text] of files) {
      const path = join(folder, name)
      // All of them say who may come in.
      writeFileSync(path, text, { mode: SECRET_MODE, flag: 'wx' })
      written.push(path)
    }
  } catch (error) {
    for (const path of written) rmSync(path, { force: true })
    const { message } = error as Error
    throw new RespcastError('ERR_DATA_DIR', `cannot write to ${folder}: ${message}`, {
      cause: error,
    })
  }
  process.stdout.write(nextSteps(options.folder, password))
  return 0
}

function readOptions(args: readonly string[]): InitOptions | undefined {
  const flags = new Map(INIT_FLAGS.map((flag) => [flag, 'respcast']))
  const rest = separateValues(args)
  const folder = rest[0] === undefined || rest[0].startsWith('-') ? '.' : (rest.shift() as string)
  while (rest.length > 0) {
    const [flag = '', value = ''] = rest.splice(0, 2)
    // One word of the configuration file.
    if (!flags.has(flag) || !/^[^\s"'\\]+$/.test(value)) return undefined
    flags.set(flag, value)
  }
  return {
    folder,
    issuer: flags.get('--issuer') ?? '',
    audience: flags.get('--audience') ?? '',
  }
}

function usersText(password: string, backendPassword: string): string {
  return [
    'user default off',
    `user admin on #${hashPassword(password)} allkeys allchannels +@all`,
    // @connection alone would include CLIENT KILL and CLIENT PAUSE. Stock clients send INFO when they connect.
    `user backend on #${hashPassword(backendPassword)} resetchannels ${CHANNELS} ` +
      '+@connection +@transaction -@dangerous +info +publish +spublish +@stream +presence|count +presence|scan ' +
      '+token|revoke|sub +token|revoke|jti +token|revoke|channel +token|lift ' +
      '+subscribe +unsubscribe +pubsub|channels +pubsub|numsub ' +
      `(resetchannels ${EVENT_CHANNELS} +subscribe +psubscribe +unsubscribe +punsubscribe +@stream -xtrim)`,
    `user role:${ROLE} off resetchannels ` +
      '(resetchannels +subscribe +psubscribe +ssubscribe +@stream +presence &news &news:* &user:{sub} &user:{sub}:*) ' +
      '(resetchannels +publish +spublish &typing:{sub})',
    // A ceiling that is off refuses every token. It has no password, so nobody logs in as it.
    `user ${CEILING} on resetchannels ${CHANNELS} ` +
      '+@pubsub +@stream +presence +@connection +@transaction +acl|whoami +token|why',
    '',
  ].join('\n')
}

function configurationText({ issuer, audience }: InitOptions): string {
  return `# See docs/directives.md for all directives. To check for errors and security warnings: respcast --check respcast.conf

# Ports: RESP for backends, WebSocket for browsers, and the admin console with /metrics. All listen on loopback only.
# To accept remote browsers, set http-bind and ws-allowed-origins.
port 6380
http-port 8080
admin-port 8081

# The playground is a test page at / on http-port. Set yes to use it during development.
http-playground no

# The backend API on http-port, for the user backend alone. admin-port serves it to all password users.
http-api yes
http-api-users backend

# Users, and the roles that tokens refer to. ACL SAVE and acl-autosave rewrite this file.
aclfile ${USERS}
acl-autosave yes

# Token issuer: the expected iss and aud claims, and the shared secret (HS256). For an issuer that uses
# public keys, set jwt-algorithms and either jwt-jwks-url or jwt-public-key-file.
jwt-issuer ${issuer}
jwt-audience ${audience}
jwt-secret-file ${SECRET}

# Permission boundary: a token never grants more than this ACL user is allowed. To use other channel names,
# add them to the users ${CEILING} and backend in ${USERS}.
jwt-ceiling ${CEILING}

# Keep history and publish ids across a clean restart. This writes message payloads to dir, by default the working directory.
history-save yes

# Optional: let clients resume after a reconnect, and see who is in a room.
# history room:* sender yes
# presence room:*

# Optional: stream a model's answers. See docs/answers.md.
# history answer:* count 20000 age 600 bytes 4mb

# Optional: let respcast bench measure clients that resume.
# history bench:*

# Optional: let your backend check or store messages from browsers before they are delivered. See docs/publishing.md.
# To create the secret: (umask 077; echo "whsec_$(openssl rand -base64 32)" > hook-secret)
# Your backend needs the same secret, as RESPCAST_HOOK_SECRET in ${BACKEND_ENV}.
# publish-hook room:* http://127.0.0.1:3000/respcast/publish
# publish-hook-secret-file hook-secret

# Optional: keep joins, leaves, connects and disconnects on one channel, which a worker reads with XREAD.
# notify-events members sessions feed
# history ${EVENT_FEED}
`
}

function nextSteps(folder: string, password: string): string {
  const into = folder === '.' ? '' : `  cd ${folder}\n`
  return `Created ${CONFIGURATION}, ${USERS}, ${SECRET}, ${BACKEND_PASSWORD} and ${BACKEND_ENV}, readable by you only.
To configure respcast/backend, start your backend with: node --env-file=${BACKEND_ENV}

Log in as admin with the password ${password}
It will not be shown again. To change it: ACL SETUSER admin resetpass ><password>

Your backend logs in as backend, with the password in ${BACKEND_PASSWORD}. It may publish, revoke, and read history, presence and events.

Start the server. The admin console is at http://127.0.0.1:8081/

${into}  npx respcast ${CONFIGURATION}

Mint a token for a browser, then publish a message:

${into}  npx respcast token mint ${CONFIGURATION} --sub 42 --role ${ROLE} --channel room:7
  npx respcast publish room:7 hello ${CONFIGURATION} --user backend --password-file ${BACKEND_PASSWORD}
`
}

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BRIEF_RULE } from './floors.ts'
import { ADMIN } from './server.ts'
import { issuerSecret, issuerUrl } from './state.ts'

/** Aliases of the named issuers. Each revocation of a whole key has an issuer to itself. */
const NAMED_ISSUERS = ['partner', 'by-kid', 'by-key']

/** The users of a new data directory. */
const USERS = [
  'user default off',
  `user ${ADMIN[0]} on >${ADMIN[1]} ~* &* +@all`,
  'user role:member off resetchannels +subscribe +publish &room:*',
]

/** A rule with each option. Messages and disconnected members stay for a day. */
const HISTORY_AND_PRESENCE = [
  'history chat:* count 200 age 86400 sender yes',
  'history ticker:* count 1 age 86400 conflate 100',
  'history blob:* count 3 age 86400 bytes 1kb',
  'history cursor:* count 0 sender yes',
  'presence chat:*',
  'presence online:*',
  'presence-grace 86400',
]

/** Options of {@link createDataDirectory}. */
export interface DirectoryOptions {
  /** Users are `user` lines of the configuration, and there is no ACL file. */
  readonly userLines?: boolean
  /** Gateways sign their entries. */
  readonly signed?: boolean
  /** There are rules for history and presence. */
  readonly hasHistory?: boolean | undefined
  /** There is a rule whose channels expire during a test. */
  readonly expires?: boolean
  /** The public listener serves `/admin`, behind a proxy on loopback. */
  readonly exposesAdmin?: boolean | undefined
}

/** Fills an empty folder with the files that an operator writes before the first start. */
export function createDataDirectory(dir: string, options: DirectoryOptions = {}): void {
  const write = (name: string, lines: readonly string[]): void =>
    writeFileSync(join(dir, name), `${lines.join('\n')}\n`, { mode: 0o600 })
  write('respcast.conf', [
    '# A comment that CONFIG REWRITE keeps.',
    `jwt-issuer ${issuerUrl('default')}`,
    'jwt-audience chat',
    'jwt-secret-file default.key',
    '# Decades, so that a token issued before a fixed date is still valid.',
    'jwt-max-lifetime 2000000000',
    ...NAMED_ISSUERS.flatMap((alias) => [
      `issuer ${alias} issuer ${issuerUrl(alias)}`,
      `issuer ${alias} audience chat`,
      `issuer ${alias} secret-file ${alias}.key`,
      `issuer ${alias} max-lifetime 2000000000`,
    ]),
    ...(options.userLines ? USERS : ['aclfile users.acl']),
    ...(options.signed ? ['upstream-control-key-file control.key'] : []),
    ...(options.hasHistory ? HISTORY_AND_PRESENCE : []),
    ...(options.expires ? [BRIEF_RULE] : []),
    ...(options.exposesAdmin ? [`http-admin-users ${ADMIN[0]}`, 'trusted-proxies 127.0.0.1'] : []),
  ])
  for (const alias of ['default', ...NAMED_ISSUERS]) write(`${alias}.key`, [issuerSecret(alias)])
  if (!options.userLines) write('users.acl', USERS)
  if (options.signed) write('control.key', ['compatibility-suite-test-key-of-the-control-plane'])
}

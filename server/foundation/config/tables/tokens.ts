import { KEY_PAIR_ALGORITHMS, SECRET_ALGORITHMS } from '../../../../shared/token/algorithms.ts'
import { LARGE_TOKEN_BYTES } from '../../../../shared/token/status.ts'
import {
  AT_START,
  SECRET_FILE,
  TRUSTED_FILE,
  LONG_MAX,
  boolean,
  choice,
  integer,
  lines,
  list,
  memory,
  seconds,
  string,
} from '../spec.ts'
import type { Spec, Traits } from '../spec.ts'
import { parseValue } from '../values.ts'

const ALGORITHMS = [...SECRET_ALGORITHMS, ...KEY_PAIR_ALGORITHMS]

const SECRET: Traits = { secret: true, sensitive: true }
const STATE_FILE: Traits = { ...AT_START, file: { kind: 'state', content: 'secret' } }

/** Alias of an issuer: part of user names, `jwt@<alias>:<sub>`. */
const ALIAS = /^[a-z0-9-]{1,32}$/

/** Name of the issuer of the `jwt-` directives in commands, which no other can have. */
const DEFAULT_ISSUER = 'default'

function checkAlgorithms(words: readonly string[]): string | undefined {
  const unknown = words.find((word) => !ALGORITHMS.includes(word))
  return unknown === undefined
    ? undefined
    : `argument(s) must be one of the following: ${ALGORITHMS.join(', ')}`
}

function checkGroupRole(words: readonly string[]): string | undefined {
  const valid = words.length === 2 && words.every((word) => word !== '')
  return valid ? undefined : 'wrong number of arguments: expected a group and a role'
}

/**
 * Properties of an issuer of tokens: `jwt-<name>` for the default issuer,
 * `issuer <alias> <name>` for any other.
 */
export const ISSUER_PROPERTIES = {
  issuer: string('', 'Required `iss` claim, matched exactly.'),
  audience: list('', 'Accepted `aud` values. A token must contain one of them.'),
  'audience-claim': string(
    'aud',
    'The claim that must contain an accepted audience, such as `client_id` or `azp`. If a token also has `aud`, both must match.',
  ),
  'subject-claim': string(
    'sub',
    'The claim that identifies the user, such as `oid` or `uid`. It replaces `sub` in user names, `{sub}`, presence and revocations.',
  ),
  'require-claim': lines(
    'A claim that every token must have, optionally followed by its accepted values. Repeat it for each claim.',
  ),
  algorithms: list('', 'Allowed signature algorithms. Required for keys from a URL or file.', {
    check: checkAlgorithms,
  }),
  // A URL with a password is refused, and not shown.
  'jwks-url': string(
    '',
    'Key source: the URL of a JWKS or of an OIDC discovery document. Without a key source, the issuer URL is used for discovery.',
    { reloaded: true, sensitive: true, credential: 'key' },
  ),
  'jwks-ca-file': string(
    '',
    'CA certificates (PEM) to trust for the key server, instead of the default CAs.',
    { ...TRUSTED_FILE, credential: 'key server CA' },
  ),
  'jwks-file': string('', 'Key source: a JWKS file.', { ...TRUSTED_FILE, credential: 'key' }),
  'public-key-file': string('', 'Key source: a public key (PEM).', {
    ...TRUSTED_FILE,
    credential: 'key',
  }),
  'secret-file': string('', 'Key source: a file with a shared secret of at least 32 bytes.', {
    ...SECRET_FILE,
    credential: 'key',
  }),
  secret: string(
    '',
    'Key source: a shared secret of at least 32 bytes. Not allowed on the command line.',
    { ...SECRET, credential: 'key' },
  ),
  'previous-secret-file': string('', 'File with the previous secret, for key rotation.', {
    ...SECRET_FILE,
    credential: 'previous key',
  }),
  'previous-secret': string(
    '',
    'The previous secret, for key rotation. Not allowed on the command line.',
    { ...SECRET, credential: 'previous key' },
  ),
  'previous-secret-until': integer(0, [0, LONG_MAX], 'When the previous secret expires.', {
    unit: 'seconds (Unix time)',
    credential: 'previous key expiry',
  }),
  'require-kid': boolean('no', 'Reject tokens without a `kid` header. Applies only to a JWKS.'),
  'claims-format': choice(
    'respcast',
    ['respcast', 'scope', 'authorization-details', 'groups'],
    'Format of the permissions in a token.',
  ),
  claim: string(
    'respcast',
    'For format `respcast`: the claim with the permissions. Read as a top-level key first, then as a dotted path.',
  ),
  'scope-claim': string('scope', 'For format `scope`: the claim with the scopes.'),
  'scope-prefix': string('', 'For format `scope`: the prefix of the scopes for this server.'),
  'groups-claim': string(
    'groups',
    'For format `groups`: the claim with a group or a list of groups.',
  ),
  'group-role': lines('For format `groups`: maps a group to a role.', {
    check: checkGroupRole,
  }),
  'default-roles': list(
    '',
    'Roles (without `role:`) that every token of the issuer gets, in addition to its own grants. Guests do not get them.',
  ),
  leeway: seconds(5, 'Allowed clock skew for `nbf` and `iat`.'),
  'max-lifetime': seconds(
    86_400,
    'Maximum token lifetime, from `iat` (or the current time without it) to `exp`.',
    {
      min: 1,
    },
  ),
  ceiling: string(
    '',
    'ACL user that is the ceiling (permission boundary) for all tokens of the issuer. Empty means none.',
  ),
}

/** Properties that only a named issuer has; the default issuer may name every role. */
export const NAMED_ISSUER_PROPERTIES = {
  roles: list(
    '',
    'Glob patterns of the roles (without `role:`) that the issuer can grant. None by default.',
  ),
}

type Prefixed<T> = { [K in keyof T & string as `jwt-${K}`]: T[K] }

function defaultIssuer(): Prefixed<typeof ISSUER_PROPERTIES> {
  const entries = Object.entries(ISSUER_PROPERTIES).map(([name, spec]) => [`jwt-${name}`, spec])
  return Object.fromEntries(entries) as Prefixed<typeof ISSUER_PROPERTIES>
}

/** Tokens: issuers, lifetimes of sessions, and files of revocations. */
export const TOKENS = {
  ...defaultIssuer(),
  issuer: lines(
    'Configures an additional issuer: alias, property (a `jwt-*` name without the prefix, or `roles`), value.',
    {
      sensitive: true,
      reloaded: true,
      check: issuerCheck({ ...ISSUER_PROPERTIES, ...NAMED_ISSUER_PROPERTIES }),
    },
  ),
  'jwt-jwks-cooldown': seconds(30, 'Minimum time between JWKS fetches, including failed ones.', {
    min: 1,
  }),
  'jwt-jwks-refresh': seconds(600, 'Age at which a JWKS is refreshed.', { min: 1 }),
  'jwt-jwks-max-stale': seconds(86_400, 'Maximum age of the cached JWKS while its URL is failing.'),
  'jwt-max-token-size': memory(
    `${LARGE_TOKEN_BYTES / 1024}kb`,
    'Maximum size of a token from any issuer. The limits on HTTP headers and on input before login grow with it.',
    { ...AT_START, range: [1024, 1_048_576] },
  ),
  'token-expiry-grace': seconds(
    25,
    'How long a session stays open after `exp`. 0 disables the grace period.',
  ),
  'placeholder-separators': string(
    ':',
    'Characters that are not allowed in the value of a role placeholder.',
    AT_START,
  ),
  'allow-public-allchannels': boolean(
    'no',
    'Allow `acl-pubsub-default allchannels` with a public WebSocket listener.',
  ),
  'token-log-file': string('token.log', 'Revocation log, in `dir`.', STATE_FILE),
  'token-audit-file': string(
    'token-audit.log',
    'Audit log of who revoked what and why, in `dir`. The logs of other administrative commands are beside it.',
    STATE_FILE,
  ),
  'token-audit-to-log': boolean(
    'no',
    "Also write revocations to the server's log, like other administrative commands.",
  ),
  'token-audit-max': memory('64mb', 'Size at which each audit log is rotated.', {
    range: [4096, LONG_MAX],
  }),
}

/**
 * Makes the check of `issuer <alias> <name> <value>...` lines: alias, property name, and the value by the
 * property's own rules.
 *
 * @param properties The properties of an issuer.
 */
function issuerCheck(properties: Readonly<Record<string, Spec>>): NonNullable<Spec['check']> {
  const known = new Map(Object.entries(properties))
  return ([alias, name, ...value]) => {
    if (alias === undefined || name === undefined || value.length === 0) {
      return 'wrong number of arguments: expected an alias, a property and a value'
    }
    if (!ALIAS.test(alias)) return 'an issuer alias must be 1 to 32 characters from a-z, 0-9 and -'
    if (alias === DEFAULT_ISSUER)
      return "the alias 'default' is reserved for the issuer of the jwt-* directives"
    const property = known.get(name)
    if (!property)
      return `unknown issuer property, expected one of: ${[...known.keys()].join(', ')}`
    const parsed = parseValue(property, value)
    return 'reason' in parsed ? { ...parsed, reason: `${name}: ${parsed.reason}` } : undefined
  }
}

/** Reports whether the words of an `issuer` line give a secret itself. */
export function holdsSecret(words: readonly string[]): boolean {
  return Object.entries(ISSUER_PROPERTIES).some(([name, { secret }]) => secret && name === words[1])
}

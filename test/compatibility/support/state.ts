import { SignJWT, type JWTPayload } from 'jose'
import { ask, type Plain, type PlainMap } from '../../support/wire/ask.ts'
import type { Server } from './server.ts'

/** A login with a token, and optionally one command after it. */
export interface Probe {
  readonly name: string
  /** `iss`, `aud`, `iat` and `exp` default to those of a fresh token of the default issuer. */
  readonly claims: JWTPayload
  /** The alias of the issuer. */
  readonly issuer?: string
  readonly kid?: string
  readonly command?: readonly string[]
}

/** A probe, and the outcome that the release gave it. */
export interface RecordedProbe extends Probe {
  readonly outcome: string
}

/** Everything that a server has stored, as its commands report it. */
export interface StoredState {
  readonly users: readonly string[]
  readonly revocations: readonly PlainMap[]
  readonly audit: readonly PlainMap[]
}

/** `expected.json` of a data directory: the answers of the release that wrote it, after a restart. */
export interface Expected extends StoredState {
  readonly settings: PlainMap
  /** Absent if the release has no moderation log. */
  readonly moderation?: readonly PlainMap[]
  readonly probes: readonly RecordedProbe[]
}

/** The `iss` of an issuer in the fixtures. */
export function issuerUrl(alias: string): string {
  return `https://${alias}.example`
}

/** The HS256 secret of an issuer in the fixtures. */
export function issuerSecret(alias: string): string {
  return `compatibility-suite-test-secret-of-${alias}`
}

/** Mints the token of a probe. It expires in an hour, so that no fixture depends on the date. */
export function mint({ claims, issuer = 'default', kid }: Omit<Probe, 'name'>): Promise<string> {
  const now = Math.floor(Date.now() / 1000)
  return new SignJWT({ iss: issuerUrl(issuer), aud: 'chat', iat: now, exp: now + 3600, ...claims })
    .setProtectedHeader({ alg: 'HS256', ...(kid !== undefined && { kid }) })
    .sign(Buffer.from(issuerSecret(issuer)))
}

/** Runs a probe. @returns `accepted`, the error of the login, `allowed`, or the error code of the command. */
export async function outcomeOf(server: Server, probe: Omit<Probe, 'name'>): Promise<string> {
  const client = await server.connect()
  try {
    const login = await ask(client, 'AUTH', 'jwt', await mint(probe))
    if (isError(login)) return login
    if (probe.command === undefined) return 'accepted'
    const reply = await ask(client, ...probe.command)
    return isError(reply) ? (reply.split(' ')[0] ?? '') : 'allowed'
  } finally {
    client.destroy()
  }
}

/** Runs probes in order: a login can change the outcome of later ones. */
export async function runProbes(
  server: Server,
  probes: readonly Probe[],
): Promise<RecordedProbe[]> {
  const results: RecordedProbe[] = []
  for (const probe of probes) results.push({ ...probe, outcome: await outcomeOf(server, probe) })
  return results
}

/** Reads users, revocations and audit records. Revocations are sorted by id, which is the same order on every gateway. */
export async function stateOf(server: Server): Promise<StoredState> {
  const revocations = (await server.run('TOKEN', 'REVOCATIONS')) as readonly PlainMap[]
  return {
    users: ((await server.run('ACL', 'LIST')) as readonly string[]).toSorted(),
    revocations: revocations.toSorted((a, b) => Number(a['id']) - Number(b['id'])),
    audit: (await server.run('RESPCAST', 'AUDIT', 'COUNT', '1000')) as readonly PlainMap[],
  }
}

/** Reads the records of the moderation log. */
export async function moderationOf(server: Server): Promise<readonly PlainMap[]> {
  return (await server.run(
    'RESPCAST',
    'AUDIT',
    'MODERATION',
    'COUNT',
    '1000',
  )) as readonly PlainMap[]
}

function isError(reply: Plain): reply is string {
  return typeof reply === 'string' && reply.startsWith('-')
}

import {
  AuditFile,
  siblingPath,
  type AuditFiles,
  type AuditOptions,
} from '../../../foundation/audit/file.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import { optionsOf } from './order.ts'
import type { Revocation } from './revocation.ts'
import { readShownName } from './user-pair.ts'

/** The administrator who gives an order. */
export interface RevocationActor {
  /** Name of the ACL user, a byte string. */
  readonly user: string
  readonly address: string
  /** Id of the gateway; left out by one that is alone. */
  readonly node?: string | undefined
}

/** One act of an administrator: a line of the audit log. Texts are UTF-8, times milliseconds since 1970. */
export interface AuditEntry {
  readonly atMs: number
  readonly action: 'revoke' | 'unrevoke'
  /** The user. */
  readonly by: string
  /** `ip:port` of the connection. */
  readonly address: string
  /** Id of the gateway at which it was ordered; left out by one that is alone. */
  readonly node?: string | undefined
  /** Of the revocation. */
  readonly id: number
  readonly kind: string
  readonly target: string
  /** The remaining options in the words of TOKEN REVOKE: `FROM partner ONLY PUBLISH`. */
  readonly options: string
  readonly reason: string
  readonly message: string
  /** Live sessions that it hit. */
  readonly hit: number
  /** It was on disk when it was answered. */
  readonly durable: boolean
}

export interface AuditQuery {
  /** A subject or the name of its user, as a byte string. */
  readonly user: string | undefined
  readonly sinceMs: number
}

/** The audit log of revocations. Moderation is also copied to a file of its own, where routine entries cannot evict it. */
export class AuditLog extends AuditFile<AuditEntry> {
  readonly #moderation: AuditFile<AuditEntry>

  constructor(options: AuditOptions, files?: AuditFiles) {
    super(options, isAuditEntry, files)
    const path = (): string => siblingPath(options.path(), 'moderation')
    this.#moderation = new AuditFile({ ...options, path, isLazy: true }, isAuditEntry, files)
  }

  override get problem(): string | undefined {
    return super.problem ?? this.#moderation.problem
  }

  override async open(): Promise<void> {
    await super.open()
    await this.#moderation.open()
  }

  override async append(entry: AuditEntry): Promise<void> {
    await Promise.all([super.append(entry), isModeration(entry) && this.#moderation.append(entry)])
  }

  override async close(): Promise<void> {
    await Promise.all([super.close(), this.#moderation.close()])
  }

  find(query: AuditQuery, count: number): Promise<AuditEntry[]> {
    return this.search(textsOf(query), auditTest(query), count)
  }

  findModeration(query: AuditQuery, count: number): Promise<AuditEntry[]> {
    return this.#moderation.search(textsOf(query), auditTest(query), count)
  }
}

export function auditEntryOf(
  action: AuditEntry['action'],
  record: Revocation,
  actor: RevocationActor,
  { atMs, hit, durable }: Pick<AuditEntry, 'atMs' | 'hit' | 'durable'>,
): AuditEntry {
  return {
    atMs,
    action,
    by: fromByteString(actor.user),
    address: actor.address,
    ...(actor.node === undefined ? {} : { node: actor.node }),
    id: record.id,
    kind: record.kind,
    target: fromByteString(record.target),
    options: fromByteString(optionsOf(record)),
    reason: record.reason,
    message: record.message,
    hit,
    durable,
  }
}

/** The start of {@link optionsOf}: the subject, the issuer and the cutoff. */
const OPTIONS = /^(?:FOR SUB ([^ ]+) )?(?:FROM ([^ ]+) )?(?:ONLY \w+ )?(BEFORE )?/

function termsOf({ kind, target, options }: AuditEntry) {
  const [, member, issuer, cutoff] = OPTIONS.exec(options) ?? []
  return { subject: kind === 'sub' ? target : member, issuer, hasCutoff: cutoff !== undefined }
}

/** Reports whether an entry is anything but a recheck, a user's sign-out or removal, or the revocation of a single token. */
export function isModeration(entry: AuditEntry): boolean {
  const { subject, hasCutoff } = termsOf(entry)
  const isRoutine =
    entry.kind === 'jti' ||
    entry.options.endsWith(' PURPOSE RECHECK') ||
    (subject !== undefined && hasCutoff)
  return entry.action === 'unrevoke' || !isRoutine
}

export function auditTest({ user, sinceMs }: AuditQuery): (entry: AuditEntry) => boolean {
  if (user === undefined) return ({ atMs }) => atMs >= sinceMs
  const { sub, issuer } = readShownName(user)
  const subject = fromByteString(sub)
  return (entry) => {
    const terms = termsOf(entry)
    const isOfIssuer = issuer === undefined || (terms.issuer ?? issuer) === issuer
    return entry.atMs >= sinceMs && terms.subject === subject && isOfIssuer
  }
}

function textsOf({ user }: AuditQuery): string[] {
  if (user === undefined) return ['{']
  const name = JSON.stringify(fromByteString(readShownName(user).sub)).slice(1, -1)
  return [`target":"${name}"`, `FOR SUB ${name} `]
}

const TEXTS = ['by', 'address', 'kind', 'target', 'options', 'reason', 'message'] as const
const NUMBERS = ['atMs', 'id', 'hit'] as const

export function isAuditEntry(value: object): value is AuditEntry {
  const fields: Partial<Record<keyof AuditEntry, unknown>> = value
  return (
    TEXTS.every((name) => typeof fields[name] === 'string') &&
    NUMBERS.every((name) => typeof fields[name] === 'number') &&
    (fields.node === undefined || typeof fields.node === 'string') &&
    (fields.action === 'revoke' || fields.action === 'unrevoke') &&
    typeof fields.durable === 'boolean'
  )
}

import { AuditFile, type AuditFiles, type AuditOptions } from '../../audit/file.ts'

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

/** The audit log of revocations. */
export class AuditLog extends AuditFile<AuditEntry> {
  constructor(options: AuditOptions, files?: AuditFiles) {
    super(options, isAuditEntry, files)
  }
}

const TEXTS = ['by', 'address', 'kind', 'target', 'options', 'reason', 'message'] as const
const NUMBERS = ['atMs', 'id', 'hit'] as const

function isAuditEntry(value: object): value is AuditEntry {
  const fields: Partial<Record<keyof AuditEntry, unknown>> = value
  return (
    TEXTS.every((name) => typeof fields[name] === 'string') &&
    NUMBERS.every((name) => typeof fields[name] === 'number') &&
    (fields.node === undefined || typeof fields.node === 'string') &&
    (fields.action === 'revoke' || fields.action === 'unrevoke') &&
    typeof fields.durable === 'boolean'
  )
}

import type { OutboxProblem } from '../../commands/stats/outbox-status.ts'

/** Keeps this server from relaying until its cause is gone. No call is lost by it. */
export class Hold extends Error implements OutboxProblem {
  readonly remedy: string
  /** The row that could not be performed. */
  readonly id: string | undefined

  /** @param remedy A sentence. */
  constructor(message: string, remedy: string, id?: string) {
    super(message)
    this.remedy = remedy
    this.id = id
  }
}

const MIGRATE = 'Run the SQL that "respcast outbox schema" prints, as in docs/guides/outbox.md.'
const LOGIN = 'Check the user and password in the directive outbox.'

const CERTIFICATE = 'Add sslrootcert=<file> to the URL, with the certificate of its authority.'

/** By SQLSTATE, or the code of Node.js. */
const REMEDIES: Readonly<Record<string, string>> = {
  '28000': LOGIN,
  '28P01': LOGIN,
  DEPTH_ZERO_SELF_SIGNED_CERT: CERTIFICATE,
  SELF_SIGNED_CERT_IN_CHAIN: CERTIFICATE,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: CERTIFICATE,
  '25006': 'Point the directive outbox at the primary, not at a replica.',
  '42501': `${MIGRATE} Another role than its owner needs the grants that are listed there.`,
}

/** The code of a PostgreSQL or system error. */
export function codeOf(error: unknown): string {
  return String((error as { code?: unknown } | undefined)?.code)
}

/** Explains an error of the database. None of them quotes the URL. */
export function databaseHold(error: unknown, action = 'cannot use the database'): Hold {
  const code = codeOf(error)
  // A host with several addresses fails with an AggregateError, which has no message.
  const cause = (error as Error).message || code
  const remedy =
    REMEDIES[code] ??
    'Check that PostgreSQL runs, and the address and password in the directive outbox.'
  return new Hold(`${action}: ${cause}`, remedy)
}

/** Why a server does not relay its outbox. */
export interface OutboxProblem {
  readonly message: string
  /** A sentence. */
  readonly remedy: string
}

/** What the outbox's relay reports to the metrics and to `respcast doctor`. */
export class OutboxStatus {
  relayed = 0
  setAside = 0
  /** Revocations that apply, but may not outlast a restart. */
  notDurable = 0
  /** Times that a server outside this one's fleet was found to have taken rows. */
  splits = 0
  /** The age of the oldest row at the last poll: 0 without one, and NaN if the poll failed. */
  oldestSeconds = NaN
  problem: OutboxProblem | undefined
}

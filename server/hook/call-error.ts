import { kindOfError, type FailureKind } from '../../shared/protocol/hook/failure.ts'

/** Any other status may come from a proxy or a deployment, and counts as silence. */
const STATUSES: readonly (readonly [FailureKind, readonly number[]])[] = [
  ['message', [400, 402, 403, 406, 413, 422, 451]],
  ['outage', [401, 429, 503]],
  ['error', [409, 500]],
]

/** An endpoint's response with a status that is no answer. */
export class StatusError extends Error {
  readonly kind: FailureKind

  /** @param body Its JSON, if any. */
  constructor(status: number, body: unknown) {
    const hint = status === 401 || status === 403 ? '; does the endpoint have the same secret?' : ''
    super(`unexpected HTTP status ${status}, expected 200 or 204${hint}`)
    const [kind = 'silence'] = STATUSES.find(([, statuses]) => statuses.includes(status)) ?? []
    const ofBody = kindOfError(body)
    this.kind = kind === 'error' || ofBody === 'outage' ? (ofBody ?? kind) : kind
  }
}

/** @param hasRun The hook's own code is known to have run to its end. */
export function kindOf(error: unknown, hasRun: boolean): FailureKind {
  if (error instanceof StatusError) return error.kind
  return kindOfError(error) ?? (hasRun ? 'error' : 'silence')
}

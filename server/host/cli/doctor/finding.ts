import { BackendError } from '../../../../shared/operations/error.ts'

/** The outcome of a check. One that could not run, or could not tell, is skipped. A warning does not affect the exit code. */
export interface Finding {
  readonly status: 'ok' | 'failed' | 'skipped' | 'warning'
  readonly detail: string
  readonly remedy?: string | undefined
}

/** A finding with the name of its check. */
export type Check = readonly [name: string, finding: Finding]

export const ok = (detail: string): Finding => ({ status: 'ok', detail })

export const failed = (detail: string, remedy: string): Finding => ({
  status: 'failed',
  detail,
  remedy,
})

export const skipped = (detail: string, remedy?: string): Finding => ({
  status: 'skipped',
  detail,
  remedy,
})

/** The remedy for an error that has no known cause. */
export const SEE_LOG = "Fix any failure above first. Otherwise, see the server's log."

/** For `catch`: makes an expected error a value. */
export function caught(error: unknown): BackendError {
  if (error instanceof BackendError) return error
  throw error
}

/** `NOPERM No permissions to access a channel` */
export function errorText({ code, message }: BackendError): string {
  return code === 'UNREACHABLE' ? message : `${code} ${message}`
}

import { bytesOfString } from '../../../shared/bytes.ts'
import { STATUS_CLAIM, type TokenStatus } from '../../../shared/token/status.ts'

/** One call of the token function, and what its token says about the channels that it lacks. */
export interface TokenRequest {
  /** Counts the calls, from 1. */
  readonly number: number
  /** Each with its index in the request. */
  readonly channels: ReadonlyMap<string, number>
  readonly retry?: ReadonlySet<string>
  /** The segments of each family without history. */
  readonly plain?: readonly string[][]
  readonly limit?: number | undefined
}

/** Adds the {@link TokenStatus} of a request's token. */
export function answered(request: TokenRequest, token: string): TokenRequest {
  const { retry, plain, limit } = Object(claimsOf(token)?.[STATUS_CLAIM]) as TokenStatus
  return {
    ...request,
    retry: new Set(wordsOf(retry)),
    plain: wordsOf(plain).map((glob) => glob.split(':')),
    limit: typeof limit === 'number' ? limit : undefined,
  }
}

function wordsOf(list: unknown): string[] {
  return typeof list === 'string' ? list.split(' ') : []
}

/** The unverified claims of a token. Undefined if it is not a JWT. */
export function claimsOf(token: string | undefined): Record<string, unknown> | undefined {
  try {
    const payload = token?.split('.')[1] ?? ''
    const bytes = bytesOfString(atob(payload.replaceAll('-', '+').replaceAll('_', '/')))
    return (
      (JSON.parse(new TextDecoder().decode(bytes)) as Record<string, unknown> | null) ?? undefined
    )
  } catch {
    return undefined
  }
}

import { escapeGlob } from '../../../shared/base/glob.ts'
import { BackendError } from '../../../shared/operations/error.ts'
import { GRANT_LISTS } from '../../../shared/token/claims.ts'
import { isOversized } from '../../../shared/token/mint.ts'
import { STATUS_CLAIM, type TokenStatus } from '../../../shared/token/status.ts'
import type { OwnToken } from '../token-issuer.ts'
import type { Grants } from '../token.ts'

/** The answer to a page's request, before it is signed. */
export interface Draft {
  readonly grants: Grants
  readonly names: readonly string[]
  /** Those of the names whose check failed. */
  readonly failed: readonly string[]
  readonly status?: TokenStatus
  /** The token that it extends. */
  readonly base?: OwnToken | undefined
}

/** The grants for the first `count` names, with the claim that tells the client about the others. */
export function grantsFor({ grants, names, failed, status: given }: Draft, count: number): Grants {
  const dropped = new Set(names.slice(count).flatMap((name) => [name, escapeGlob(name)]))
  const kept = (list: readonly string[]): string[] => list.filter((name) => !dropped.has(name))
  const retry = kept(failed).join(' ')
  const status: TokenStatus = {
    ...(retry && { retry }),
    ...given,
    ...(dropped.size > 0 && { limit: count }),
  }
  if (Object.keys(status).length === 0) return grants
  const lists = GRANT_LISTS.flatMap((name) => {
    const list = grants[name]
    return Array.isArray(list) ? [[name, kept(list)] as const] : []
  })
  return {
    ...grants,
    ...Object.fromEntries(lists),
    claims: { ...grants.claims, [STATUS_CLAIM]: status },
  }
}

/** Reports whether minting failed only because of the number or the size of the channels. */
export function isTooLarge(error: unknown): boolean {
  return error instanceof BackendError && isOversized(error.cause)
}

/** Finds the token for the most names, up to `count`, that can be minted. Undefined if none can. */
export async function largestToken(
  draft: Draft,
  count: number,
  mint: (grants: Grants) => Promise<string>,
): Promise<{ token: string; count: number } | undefined> {
  let largest
  for (let [low, high] = [0, count]; low <= high;) {
    const middle = (low + high) >> 1
    try {
      largest = { token: await mint(grantsFor(draft, middle)), count: middle }
      low = middle + 1
    } catch (error) {
      if (!isTooLarge(error)) throw error
      high = middle - 1
    }
  }
  return largest
}

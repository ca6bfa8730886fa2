import { utf8Length } from '../../../shared/base/bytes.ts'
import { escapeGlob } from '../../../shared/base/glob.ts'
import { BackendError } from '../../../shared/operations/error.ts'
import { countPatterns, GRANT_LISTS, MAX_PATTERNS } from '../../../shared/token/claims.ts'
import { isOversized, TokenSizeFault } from '../../../shared/token/mint.ts'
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

/** Returns a function that gives the grants for the first `count` names, with the claim that tells the client about the others. */
export function grantsOf({
  grants,
  names,
  failed,
  status: given,
}: Draft): (count: number) => Grants {
  let places: Map<string, number> | undefined
  const placeOf = (entry: string): number =>
    (places ??= new Map(
      names.flatMap((name, at) => [
        [name, at],
        [escapeGlob(name), at],
      ]),
    )).get(entry) ?? -1
  return (count) => {
    const isCut = count < names.length
    const kept = (list: readonly string[]): readonly string[] =>
      isCut ? list.filter((entry) => placeOf(entry) < count) : list
    const retry = kept(failed).join(' ')
    const status: TokenStatus = {
      ...(retry && { retry }),
      ...given,
      ...(isCut && { limit: count }),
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
}

/** Reports whether minting failed only because of the number or the size of the channels. */
export function isTooLarge(error: unknown): error is BackendError {
  return error instanceof BackendError && isOversized(error.cause)
}

/**
 * Finds the token for the most names, up to `count`, that can be minted. Undefined if none can. Minting is costly, and any visitor can
 * cause this, so the search goes by the size of the grants' JSON.
 */
export async function largestToken(
  draft: Draft,
  count: number,
  mint: (grants: Grants) => Promise<string>,
): Promise<{ token: string; count: number } | undefined> {
  const grantsFor = grantsOf(draft)
  const sizeOf = (grants: Grants): number => utf8Length(JSON.stringify(grants))
  let maxSize = Infinity
  const fits = (grants: Grants): boolean =>
    countPatterns(grants) <= MAX_PATTERNS && sizeOf(grants) <= maxSize
  for (;;) {
    count = highest(count, (each) => fits(grantsFor(each)))
    if (count < 0) return undefined
    const grants = grantsFor(count)
    try {
      return { token: await mint(grants), count }
    } catch (error) {
      if (!isTooLarge(error)) throw error
      if (!(error.cause instanceof TokenSizeFault)) return undefined
      // Base64 takes four bytes for three.
      maxSize = sizeOf(grants) - Math.max(1, Math.floor((error.cause.excessBytes * 3) / 4))
    }
  }
}

/** The highest number up to `max` that passes, or -1. All below it must pass too. */
function highest(max: number, passes: (value: number) => boolean): number {
  if (passes(max)) return max
  let [low, high] = [-1, max - 1]
  while (low < high) {
    const middle = (low + high + 1) >> 1
    if (passes(middle)) low = middle
    else high = middle - 1
  }
  return low
}

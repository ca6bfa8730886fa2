import { compileGlob } from '../../../../shared/base/glob.ts'
import { targetTest } from './channels.ts'
import type { Revocation, RevocationOrder } from './revocation.ts'

/** The bans, mutes or closures that deny what an order would. */
export interface Standing {
  /** They deny nothing else. */
  readonly same: Revocation[]
  /** They also cover other channels or issuers, so lifting them would open more than was asked for. */
  readonly wider: Revocation[]
}

/**
 * Selects the records for TOKEN LIFT. Those with a cutoff, and bans whose time is over, are left out: they only keep old tokens revoked.
 *
 * @param hasOneIssuer Then a record for all issuers is no wider than one for that issuer.
 */
export function standingOf(
  orders: readonly RevocationOrder[],
  records: Iterable<Revocation>,
  { nowMs, hasOneIssuer }: { readonly nowMs: number; readonly hasOneIssuer: boolean },
): Standing {
  const standing: Standing = { same: [], wider: [] }
  for (const record of records) {
    if (record.beforeMs !== undefined) continue
    if (record.hard && (record.expiresAtMs ?? Infinity) <= nowMs) continue
    const order = orders.find((each) => covers(record, each))
    if (order === undefined) continue
    const hasMoreIssuers =
      !hasOneIssuer && record.issuer === undefined && order.issuer !== undefined
    standing[hasMoreIssuers || record.target !== order.target ? 'wider' : 'same'].push(record)
  }
  return standing
}

/** Reports whether a record with the same subject as an order, or like it with none, denies part of what lifting the order restores. */
export function overlaps(record: Revocation, { kind, target, issuer }: RevocationOrder): boolean {
  if (issuer !== undefined && (record.issuer ?? issuer) !== issuer) return false
  return (
    kind === 'sub' || record.kind === 'sub' || (record.kind === kind && record.target === target)
  )
}

function covers(
  record: Revocation,
  { kind, target, scope, only, issuer }: RevocationOrder,
): boolean {
  if (record.kind !== kind || record.only !== only) return false
  if (record.scope?.kind !== scope?.kind || record.scope?.name !== scope?.name) return false
  if (issuer !== undefined && (record.issuer ?? issuer) !== issuer) return false
  if (record.target === target) return true
  if (kind !== 'channel' || !/[*?[]/.test(record.target)) return false
  const glob = compileGlob(target)
  return glob.isLiteral && targetTest(record.target)(glob.literalHead)
}

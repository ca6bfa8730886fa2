import { compileGlob } from '../../../shared/base/glob.ts'
import {
  isBinding,
  isLifted,
  isReplaced,
  LATE_MS,
  liftsOf,
  mayHaveExpired,
  told,
} from './binding.ts'
import { mayBeUnknown } from './cold-start.ts'
import type { Access, ControlHistory, ControlOrder, OrderKind, Probe } from './control-history.ts'

/** `iat` is rounded down to whole seconds. */
const IAT_STEP_MS = 1_000

/** The only correct result of a probe. */
interface Expected {
  readonly isAllowed: boolean
  readonly reason: string
}

/** Reports whether a change must be in effect for a probe. */
type Applies = (order: ControlOrder) => boolean

/**
 * C8: compares each probe with the changes that were acknowledged before it. Both wrong results count: an access that is allowed
 * although it was removed, and one that is denied although nothing forbids it.
 *
 * @returns The number of probes for which only one result was correct.
 */
export function checkProbes(
  control: ControlHistory,
  report: (promise: string, text: string) => void,
): number {
  const orders = control.orders
    .filter(({ outcome }) => outcome.state !== 'none')
    .toSorted((a, b) => a.sent.tick - b.sent.tick)
  const lifts = liftsOf(orders)
  let decided = 0
  for (const probe of control.probes) {
    const { place, access, sent, answered, isAllowed } = probe
    const related = orders.filter(
      (order) => order.sent.tick < answered.tick && concerns(order.kind, access),
    )
    const applies: Applies = (order) =>
      isBinding(order, place, sent) &&
      !isLifted(lifts, order.label, answered.tick) &&
      !mayBeUnknown(control, order, place, sent.ms, LATE_MS)
    const expected =
      access.type === 'role' || access.type === 'password'
        ? expectedByEdits(probe, related, applies)
        : expectedByRevocations(probe, related, applies, control.leewayMs)
    if (expected === undefined) continue
    decided++
    if (expected.isAllowed === isAllowed) continue
    const result = `${place} ${isAllowed ? 'allows' : 'denies'} ${JSON.stringify(access)}`
    report('C8', `${result} at ${sent.ms}, although ${expected.reason}`)
  }
  return decided
}

function concerns(kind: OrderKind, access: Access): boolean {
  switch (access.type) {
    case 'token':
      return (
        (kind.type === 'revoke-sub' || kind.type === 'revoke-tokens') && kind.sub === access.sub
      )
    case 'password':
      return kind.type === 'password' && kind.user === access.user
    case 'role':
      return (kind.type === 'role' || kind.type === 'delete-role') && kind.role === access.role
    case 'channel':
      if (kind.type !== 'revoke-channel' || kind.role !== undefined) return false
      return compileGlob(kind.channel).matches(access.channel)
  }
}

/** The latest edit of a user wins. Edits that overlap with it, or whose outcome is unknown, may win instead. */
function expectedByEdits(
  { access, answered }: Probe,
  edits: readonly ControlOrder[],
  applies: Applies,
): Expected | undefined {
  const last = edits.findLast(applies)
  if (last === undefined) return undefined
  const isAllowed = grants(last.kind, access)
  const isCertain = edits.every(
    (edit) => isReplaced(edit, last.sent, answered) || grants(edit.kind, access) === isAllowed,
  )
  return isCertain ? { isAllowed, reason: told(last) } : undefined
}

function grants(kind: OrderKind, access: Access): boolean {
  if (kind.type === 'password' && access.type === 'password')
    return kind.password === access.password
  if (kind.type === 'role' && access.type === 'role')
    return kind.channels.some((granted) => compileGlob(granted).matches(access.channel))
  return false
}

function expectedByRevocations(
  probe: Probe,
  revocations: readonly ControlOrder[],
  applies: Applies,
  leewayMs: number,
): Expected | undefined {
  const denying = revocations.find((order) => applies(order) && mustDeny(order, probe))
  if (denying) return { isAllowed: false, reason: told(denying) }
  if (revocations.some((order) => mayDeny(order, probe, leewayMs))) return undefined
  const last = revocations.at(-1)
  const reason = last ? `it is outside the time range of ${told(last)}` : 'it was never revoked'
  return { isAllowed: true, reason }
}

function mustDeny(order: ControlOrder, { access, answered }: Probe): boolean {
  if (order.kind.type === 'revoke-tokens' && access.type === 'token')
    return access.issuedMs <= order.sent.ms
  return !mayHaveExpired(order, answered.ms)
}

function mayDeny({ kind, answered }: ControlOrder, probe: Probe, leewayMs: number): boolean {
  if (answered === undefined) return true
  const latestMs = answered.ms + LATE_MS
  if (kind.type === 'revoke-tokens' && probe.access.type === 'token')
    return probe.access.issuedMs - IAT_STEP_MS <= latestMs + leewayMs
  if (kind.type === 'revoke-channel' && kind.ttlMs !== undefined)
    return probe.sent.ms <= latestMs + kind.ttlMs
  return true
}

import type { ControlHistory, ControlOrder, Start } from './control-history.ts'

/**
 * Reports whether a gateway may serve without an acknowledged change because the upstream lost it.
 *
 * This is allowed only if the change is not on the gateway's own disk, and only until a gateway that has it on disk is ready. A gateway
 * that knew other gateways must first wait `upstream-rejoin-wait` for them.
 *
 * @param inFlightMs The time that the restored change may take to reach this gateway.
 */
export function mayBeUnknown(
  { coldStarts, rejoinWaitMs }: Pick<ControlHistory, 'coldStarts' | 'rejoinWaitMs'>,
  order: ControlOrder,
  place: string,
  ms: number,
  inFlightMs: number,
): boolean {
  const coldStart = coldStarts.findLast(({ emptiedMs }) => emptiedMs <= ms)
  if (coldStart === undefined || order.sent.ms > coldStart.emptiedMs) return false
  const { starts } = coldStart
  const own = starts.find((start) => start.place === place)
  if (own === undefined || isStored(order, own)) return false
  if (own.knowsPeers && ms < own.startedMs + rejoinWaitMs) return false
  return !starts.some((start) => isStored(order, start) && start.readyMs + inFlightMs < ms)
}

function isStored({ sent, answered }: ControlOrder, { stored }: Start): boolean {
  if (stored === undefined || answered === undefined) return false
  return stored.fromMs <= sent.ms && answered.ms <= stored.toMs
}

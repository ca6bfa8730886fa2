import type { BrokerStatus } from '../../fleet/broker/status.ts'
import type { HistoryStore } from '../../history/store.ts'

/** Messages that came from the upstream, for subscribers and for followers. Undefined on a standalone server. */
export function receivedFromUpstream(server: {
  readonly brokerStatus: BrokerStatus
  readonly history: Pick<HistoryStore, 'receivedCount'>
}): number | undefined {
  const { figures } = server.brokerStatus
  return figures && figures.received + server.history.receivedCount
}

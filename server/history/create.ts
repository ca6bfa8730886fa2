import type { Broker } from '../fleet/broker/broker.ts'
import type { DataLine } from '../fleet/upstream/data-line.ts'
import { MemoryHistoryStore } from './memory-store.ts'
import type { HistoryStore } from './store.ts'
import { UpstreamHistoryStore, type UpstreamStoreParts } from './upstream/upstream-store.ts'

interface HistoryParts extends Omit<UpstreamStoreParts, 'line'> {
  readonly broker: Broker
  /** Undefined on a standalone server. */
  readonly line: DataLine | undefined
}

/** A gateway without rules stores nothing, and opens no connection for history. */
export function createHistory({ line, ...parts }: HistoryParts): HistoryStore {
  const isShared = line !== undefined && parts.config.lines('history').length > 0
  return isShared ? new UpstreamHistoryStore({ ...parts, line }) : new MemoryHistoryStore(parts)
}

import type { Settings } from '../foundation/config/settings.ts'
import type { HistoryStore } from './store.ts'

/** The size of a history, measured against `history-max-memory`. */
export interface HistoryUsage {
  readonly channels: number
  readonly memoryBytes: number
  readonly maxMemoryBytes: number
  /** Channels that were dropped for memory since this server started. */
  readonly evictions: number
}

/** Reads the usage where the history is kept: on a gateway that is the upstream, and its own log is only a cache. */
export function usageOf({ shared, log }: HistoryStore, settings: Settings): HistoryUsage {
  return (
    shared ?? {
      channels: log.channelCount,
      memoryBytes: log.memoryBytes,
      maxMemoryBytes: settings.memory('history-max-memory'),
      evictions: log.evictions,
    }
  )
}

/** An open-loop load: one backend publishes 200-byte messages to random channels at a fixed rate. */
export interface Load {
  readonly name: string
  readonly channels: number
  readonly subscribers: number
  /** Messages per second at which all servers are compared. */
  readonly rates: readonly number[]
  /**
   * The first rate of the search for capacity. A broadcast has none: one pass over its subscribers takes nearly as long as the latency
   * limit at any rate, so noise would decide the result.
   */
  readonly searchFrom?: number
}

export const INBOX: Load = {
  name: 'inbox',
  channels: 5_000,
  subscribers: 5_000,
  rates: [10_000],
  searchFrom: 25_000,
}

export const LOADS: readonly Load[] = [
  INBOX,
  { name: 'rooms', channels: 500, subscribers: 5_000, rates: [1_000], searchFrom: 3_000 },
  { name: 'broadcast', channels: 1, subscribers: 500, rates: [50, 500] },
]

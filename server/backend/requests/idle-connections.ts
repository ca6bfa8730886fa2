/** Twice the default `concurrency`, and within the burst of `http-connection-rate-per-ip`. */
const MAX_IDLE = 64

/** Bounds the memory of a process that calls many servers. */
const MAX_URLS = 1_000

/** By URL, for the whole process, as the pool of `fetch` is. */
const counts = new Map<string, number>()

/** Estimates the idle connections to a URL, which `fetch` does not report: a request takes one, and a response returns one. */
export function countIdle(url: string, change: 1 | -1): void {
  if (counts.size > MAX_URLS) counts.clear()
  counts.set(url, Math.min(Math.max(idleCount(url) + change, 0), MAX_IDLE))
}

/** The estimate of {@link countIdle}. */
export function idleCount(url: string): number {
  return counts.get(url) ?? 0
}

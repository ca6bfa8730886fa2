/** The id of a client or revocation is its gateway's number times this, plus a counter. */
export const IDS_PER_NODE = 2 ** 40

/** Formats a client or revocation id: `27`, or `3:40127` for counter 40127 of gateway 3. {@link parseId} reverses it. */
export function showId(id: number): string {
  if (id < IDS_PER_NODE) return String(id)
  return `${Math.floor(id / IDS_PER_NODE)}:${id % IDS_PER_NODE}`
}

/** Parses an id in any form that Respcast displays: `27`, `3:40127`, `#3:40127`, `id=27`. Undefined for anything else. */
export function parseId(text: string): number | undefined {
  const [, gateway, counter] = /^(?:#|id=)?(?:(\d+):)?(\d+)$/.exec(text.trim()) ?? []
  if (gateway !== undefined && Number(counter) >= IDS_PER_NODE) return undefined
  const id = Number(gateway ?? 0) * IDS_PER_NODE + Number(counter)
  return Number.isSafeInteger(id) ? id : undefined
}

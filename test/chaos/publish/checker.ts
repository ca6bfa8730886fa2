/** A message that a client published with `retry`, and how that ended. */
export interface Published {
  readonly payload: string
  readonly publisher: number
  /** Its place among the messages of its publisher. */
  readonly serial: number
  /** It had a short time limit, so a timeout is no failure. */
  readonly isHurried: boolean
  /** The hook always fails on it. */
  readonly isBad?: boolean
  /** Undefined until its promise settles. */
  outcome?: 'resolved' | { readonly reason: string; readonly mayBePublished: boolean | undefined }
}

export type Guarantee =
  | 'at most once'
  | 'resolved messages arrive'
  | 'in order'
  | 'rejected messages do not arrive'
  | 'retries succeed'
  | 'bad messages end'
  | 'stored messages arrive'

export interface Violation {
  readonly guarantee: Guarantee
  readonly payload: string
}

/**
 * @param arrived The payloads that a subscriber at the upstream received, in order.
 * @param stored The payloads that the hook passed for senders that left.
 */
export function check(
  published: readonly Published[],
  arrived: readonly string[],
  stored: readonly string[] = [],
): Violation[] {
  const violations: Violation[] = []
  const byPayload = new Map(published.map((message) => [message.payload, message]))
  const seen = new Set<string>()
  const lastSerials = new Map<number, number>()
  for (const payload of arrived) {
    const message = byPayload.get(payload)
    if (message === undefined || seen.has(payload)) {
      if (seen.has(payload) || !stored.includes(payload))
        violations.push({ guarantee: 'at most once', payload })
    } else if (message.outcome === 'resolved' && !message.isBad) {
      // A message that was given up may still be on its way, and arrive after later ones.
      if (message.serial < (lastSerials.get(message.publisher) ?? 0)) {
        violations.push({ guarantee: 'in order', payload })
      }
      lastSerials.set(message.publisher, message.serial)
    } else if (
      message.isBad ||
      typeof message.outcome !== 'object' ||
      !message.outcome.mayBePublished
    ) {
      violations.push({ guarantee: 'rejected messages do not arrive', payload })
    }
    seen.add(payload)
  }
  for (const { payload, outcome, isHurried, isBad } of published) {
    if (outcome === 'resolved') {
      if (!seen.has(payload)) violations.push({ guarantee: 'resolved messages arrive', payload })
    } else if (
      outcome?.reason !== (isBad ? 'UNPROCESSABLE' : 'REJECTED') &&
      !(isHurried && outcome?.reason === 'ERR_TIMEOUT')
    ) {
      violations.push({
        guarantee: isBad ? 'bad messages end' : 'retries succeed',
        payload: `${payload} (${outcome?.reason})`,
      })
    }
  }
  for (const payload of stored) {
    if (!seen.has(payload)) violations.push({ guarantee: 'stored messages arrive', payload })
  }
  return violations
}

import { escapeInvisible } from '../../../../shared/base/words.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import type { ChannelAction, Removal } from '../../../access/token/explain/effective.ts'
import type { TokenReview } from '../../../access/token/explain/explain.ts'

/** The field `effective` of `respcast token verify`. */
export function effectiveChannels({ channels }: TokenReview): Record<ChannelAction, string[]> {
  return {
    subscribe: channels.subscribe.map(fromByteString),
    publish: channels.publish.map(fromByteString),
    history: channels.history.map(fromByteString),
    presence: channels.presence.map(fromByteString),
  }
}

/** The reasons why an accepted token may do less than it seems to, a line each. */
export function reviewWarnings({ channels, problems, removals }: TokenReview): string[] {
  const warnings = [...problems, ...ceilingWarnings(removals)]
  const isUseless = Object.values(channels).every(({ length }) => length === 0)
  return warnings.length === 0 && isUseless ? ['the token allows no channels'] : warnings
}

function ceilingWarnings(removals: readonly Removal[]): string[] {
  const actions = new Map<string, ChannelAction[]>()
  for (const { ceiling, action, pattern, isPartial } of removals) {
    // Every subscribe list implies history, so a ceiling without it is no sign of a mistake.
    if (action === 'history') continue
    const text = `the ceiling user ${ceiling} removes ${isPartial ? 'part of ' : ''}${pattern}`
    actions.set(text, [...(actions.get(text) ?? []), action])
  }
  return [...actions].map(
    ([text, lost]) => `${escapeInvisible(fromByteString(text))} (${lost.join(', ')})`,
  )
}

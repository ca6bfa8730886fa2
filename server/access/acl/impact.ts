import type { Identity } from './authorize.ts'
import { describeSelector } from './describe.ts'
import { hasCommand, type ChannelRule, type Selector, type Selectors, type User } from './user.ts'

/** Maximum number of changed selectors that are compared with all previous ones. It keeps {@link mayGain} linear. */
const MAX_COMPARED_SELECTORS = 64

/**
 * Reports whether a change of a user (ACL SETUSER, ACL LOAD) takes a channel rule away, so that the user's clients have
 * to be checked. It does not if some selector of the new user has all channels, or if every channel rule of the old
 * user is still there as text: Redis then pardons every client, regardless of its subscriptions.
 */
export function mayLoseSubscriptions(before: User, after: User): boolean {
  if (hasAllChannels(after)) return false
  if (hasAllChannels(before)) return true
  const kept = patternsOf(after)
  return channelRulesOf(before).some((rule) => !kept.has(rule.pattern))
}

/** Reports whether a user's channel rules cover a channel, or a pattern, that a client is subscribed to. */
type Coverage = (name: string, isPattern: boolean) => boolean

/**
 * Redis' rule for the subscriptions of a user that was changed. The channel rules of all selectors count together: a
 * channel or shard channel must match one, and a pattern must be equal to one. The commands of the selectors, `off`
 * and passwords play no part.
 */
export function coverageOf(user: User): Coverage {
  if (hasAllChannels(user)) return () => true
  const rules = channelRulesOf(user)
  const patterns = patternsOf(user)
  return (name, isPattern) =>
    isPattern ? patterns.has(name) : rules.some((rule) => rule.glob.matches(name))
}

/**
 * Reports whether an identity may allow something that it did not allow before. It compares selectors by their commands and
 * by the texts of their channel rules, so a rule that is written in another way counts as new. So does a change of very many
 * selectors at once.
 */
export function mayGain(before: Identity, after: Identity): boolean {
  if (isWider(before.user, after.user)) return true
  return before.ceilings.some((ceiling) => {
    const now = after.ceilings.find(({ name }) => name === ceiling.name)
    return now === undefined || isWider(ceiling, now)
  })
}

/** Reports whether `after` may allow something that `before` does not. */
export function isWider(before: User, after: User): boolean {
  if (after.enabled && !before.enabled) return true
  if (after.selectors === before.selectors) return false
  const known = comparisons.get(before.selectors)
  if (known?.after === after.selectors) return known.isWider
  const result = hasWiderSelector(before, after)
  comparisons.set(before.selectors, { after: after.selectors, isWider: result })
  return result
}

/** The last comparison of each list of selectors: all sessions with the same grants share their lists. */
const comparisons = new WeakMap<
  Selectors,
  { readonly after: Selectors; readonly isWider: boolean }
>()

function hasWiderSelector(before: User, after: User): boolean {
  const changed = changedSelectors(before, after)
  if (changed.length > MAX_COMPARED_SELECTORS) return true
  const previous = before.selectors.map((selector) => new SelectorIndex(selector))
  return !changed.every((part) => previous.some((whole) => whole.includes(part)))
}

/** The selectors of `after` that may differ from all of `before`. Their texts are compared only if there are many. */
function changedSelectors(before: User, after: User): Selector[] {
  const same = new Set(before.selectors)
  const changed = after.selectors.filter((selector) => !same.has(selector))
  if (changed.length <= MAX_COMPARED_SELECTORS) return changed
  const texts = new Set(before.selectors.map(describeSelector))
  return changed.filter((selector) => !texts.has(describeSelector(selector)))
}

/** A selector with sets of its rules, built on first use. */
class SelectorIndex {
  readonly #whole: Selector
  #patterns: ReadonlySet<string> | undefined
  #firstArguments: ReadonlyMap<number, ReadonlySet<string>> | undefined

  constructor(whole: Selector) {
    this.#whole = whole
  }

  /** Reports whether this selector allows all that `part` allows. Keys play no part: there are none. */
  includes(part: Selector): boolean {
    const whole = this.#whole
    if (part.allCommands && !whole.allCommands) return false
    if (part.allowed.some((bits, i) => (bits & ~(whole.allowed[i] ?? 0)) !== 0)) return false
    for (const [id, words] of part.firstArguments) {
      if (hasCommand(whole, id)) continue
      this.#firstArguments ??= new Map(
        Array.from(whole.firstArguments, ([key, own]) => [key, new Set(own)]),
      )
      const known = this.#firstArguments.get(id)
      if (!known || words.some((word) => !known.has(word))) return false
    }
    if (whole.allChannels) return true
    if (part.allChannels) return false
    const patterns = (this.#patterns ??= new Set(whole.channels.map(({ pattern }) => pattern)))
    return part.channels.every(({ pattern }) => patterns.has(pattern))
  }
}

function hasAllChannels(user: User): boolean {
  return user.selectors.some((selector) => selector.allChannels)
}

function channelRulesOf(user: User): ChannelRule[] {
  return user.selectors.flatMap((selector) => selector.channels)
}

function patternsOf(user: User): ReadonlySet<string> {
  return new Set(channelRulesOf(user).map((rule) => rule.pattern))
}

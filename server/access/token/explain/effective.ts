import { compileGlob } from '../../../../shared/base/glob.ts'
import { allowsChannel, type Identity } from '../../acl/authorize.ts'
import type { CommandCatalog } from '../../acl/catalog.ts'
import { hasCommand, type Selector, type User } from '../../acl/user.ts'
import type { Overlay } from '../../../core/pubsub/subscriber.ts'

/** What a token can do with a channel, and the command that stands for it. */
const COMMANDS = {
  subscribe: 'subscribe',
  publish: 'publish',
  history: 'xsubscribe',
  presence: 'presence|watch',
} as const

export type ChannelAction = keyof typeof COMMANDS

/** A granted pattern that a ceiling takes away. Names are byte strings. */
export interface Removal {
  readonly ceiling: string
  readonly action: ChannelAction
  readonly pattern: string
  /** Some of its channels remain. */
  readonly isPartial: boolean
}

/** The channels that remain of a token's grants. */
export interface EffectivePermissions {
  /** Patterns as byte strings. `a & b` stands for the channels that match both. */
  readonly channels: Readonly<Record<ChannelAction, readonly string[]>>
  readonly removals: readonly Removal[]
}

/** Patterns that a channel must all match. */
type Intersection = readonly string[]

/** Applies a session's ceilings to its grants, and leaves out single channels that are denied or revoked. */
export function effectivePermissions(
  catalog: CommandCatalog,
  { user, ceilings }: Identity,
  overlay: Pick<Overlay, 'mayReceive' | 'mayPublish'> | undefined,
): EffectivePermissions {
  const removals: Removal[] = []
  const channelsFor = (action: ChannelAction): string[] => {
    const { id } = catalog.get(COMMANDS[action])
    const selectorsOf = ({ selectors }: User): Selector[] =>
      selectors.filter((selector) => hasCommand(selector, id))
    const remaining = patternsOf(selectorsOf(user)).flatMap((pattern) => {
      let parts: Intersection[] = [[pattern]]
      for (const ceiling of ceilings) {
        const bounds = selectorsOf(ceiling)
        if (parts.every((part) => isAllowed(part, bounds))) continue
        parts = parts.flatMap((part) => narrowed(part, bounds))
        removals.push({ ceiling: ceiling.name, action, pattern, isPartial: parts.length > 0 })
      }
      return parts
    })
    const isDenied = (pattern: string): boolean => {
      const { isLiteral, literalHead } = compileGlob(pattern)
      if (!isLiteral || overlay === undefined) return false
      return action === 'publish'
        ? !overlay.mayPublish(literalHead)
        : !overlay.mayReceive(literalHead)
    }
    const usable = remaining.filter((part) => !part.some(isDenied))
    return [...new Set(usable.map((part) => part.join(' & ')))]
  }
  const channels = {
    subscribe: channelsFor('subscribe'),
    publish: channelsFor('publish'),
    history: channelsFor('history'),
    presence: channelsFor('presence'),
  }
  return { channels, removals }
}

function patternsOf(selectors: readonly Selector[]): string[] {
  if (selectors.some(({ allChannels }) => allChannels)) return ['*']
  return [...new Set(selectors.flatMap(({ channels }) => channels.map(({ pattern }) => pattern)))]
}

function isAllowed(part: Intersection, bounds: readonly Selector[]): boolean {
  return part.some((pattern) => bounds.some((selector) => covers(selector, pattern)))
}

/** Reports whether a selector is known to allow every channel that a pattern matches. */
function covers(selector: Selector, pattern: string): boolean {
  const { isLiteral, literalHead } = compileGlob(pattern)
  return allowsChannel(selector, isLiteral ? literalHead : pattern, !isLiteral, true)
}

/** The overlaps of a part with the rules of a ceiling. */
function narrowed(part: Intersection, bounds: readonly Selector[]): Intersection[] {
  if (isAllowed(part, bounds)) return [part]
  const globs = part.map((pattern) => compileGlob(pattern))
  // A single channel that no rule matches has no overlap either, whatever the estimate says.
  if (globs.some(({ isLiteral }) => isLiteral)) return []
  return bounds.flatMap((selector) =>
    selector.channels.flatMap((rule) => {
      if (!globs.every((glob) => glob.mayOverlap(rule.glob))) return []
      const narrower = globs.filter(
        (glob) =>
          !covers({ ...selector, channels: [{ pattern: glob.pattern, glob }] }, rule.pattern),
      )
      if (narrower.length > 0 && rule.glob.isLiteral) return []
      return [[...narrower.map(({ pattern }) => pattern), rule.pattern]]
    }),
  )
}

import { SESSION_COMMANDS, type CommandCatalog } from '../../acl/catalog.ts'
import { applyRules, newUser } from '../../acl/rules.ts'
import { hasCommand, type Selector } from '../../acl/user.ts'

/** Commands that read a channel's history. No token holds XTRIM. */
export const HISTORY_COMMANDS: readonly string[] = [
  'xsubscribe',
  'xrange',
  'xrevrange',
  'xread',
  'xposition',
]

/** The rule that lets a role or a ceiling read history. Tokens inherit only {@link HISTORY_COMMANDS} from it. */
export const HISTORY_RULE = '+@stream'

/** The rule that lets a role or a ceiling use presence. */
export const PRESENCE_RULE = '+presence'

/** The PRESENCE subcommands that need a channel. */
export const PRESENCE_COMMANDS: readonly string[] = ['watch', 'set', 'count', 'scan'].map(
  (name) => `presence|${name}`,
)

/** Commands that a token holds only through an alternative with channels. */
export const CHANNEL_COMMANDS: readonly string[] = [
  'subscribe',
  'psubscribe',
  'ssubscribe',
  'publish',
  'spublish',
  ...HISTORY_COMMANDS,
  ...PRESENCE_COMMANDS,
]

/** Rules that allow subscribing, without history. */
export const PLAIN_SUBSCRIBE_RULES: readonly string[] = ['+subscribe', '+psubscribe', '+ssubscribe']

/** Rules of an alternative that subscribes. */
export const SUBSCRIBE_RULES: readonly string[] = [
  ...PLAIN_SUBSCRIBE_RULES,
  ...HISTORY_COMMANDS.map((name) => `+${name}`),
]

/** Rules of an alternative for the `presence` claim. */
export const PRESENCE_RULES: readonly string[] = PRESENCE_COMMANDS.map((name) => `+${name}`)

/** Rules of an alternative that publishes. */
export const PUBLISH_RULES: readonly string[] = ['+publish', '+spublish']

/** Makes selectors without channels for one catalog. */
export class CommandSets {
  readonly #catalog: CommandCatalog
  readonly #byRules = new Map<string, Selector>()

  constructor(catalog: CommandCatalog) {
    this.#catalog = catalog
  }

  /** The root permissions of every token: the common commands that the catalog has, no key, no channel. */
  root(): Selector {
    const known = SESSION_COMMANDS.filter((name) => this.#catalog.lookup(name) !== undefined)
    return this.of(known.map((name) => `+${name}`))
  }

  /**
   * A selector with these command rules and nothing else.
   *
   * @param rules Rules that are known to be good; they never come from a token.
   * @throws Error if the ACL refuses one.
   */
  of(rules: readonly string[]): Selector {
    const key = rules.join(' ')
    const known = this.#byRules.get(key)
    if (known !== undefined) return known
    const options = { pubsubDefault: 'resetchannels' } as const
    const applied = applyRules(
      this.#catalog,
      newUser(this.#catalog, '', options),
      ['resetchannels', ...rules],
      options,
    )
    const selector = 'user' in applied ? applied.user.selectors[0] : undefined
    if (selector === undefined) throw new Error(`Bad command rules for tokens: ${key}`)
    this.#byRules.set(key, selector)
    return selector
  }

  /** The commands of a selector that tokens may hold, as rules. */
  restrict(selector: Selector): readonly string[] {
    return CHANNEL_COMMANDS.flatMap((name) => {
      const entry = this.#catalog.lookup(name)
      if (entry === undefined) return []
      if (hasCommand(selector, entry.id)) return [`+${name}`]
      const leader = this.#catalog.leaders.get(entry)
      const allowed = selector.firstArguments.get(entry.id) ?? []
      return [
        ...(leader && hasCommand(selector, leader.id) ? [`-${name}`] : []),
        ...allowed.map((argument) => `+${name}|${argument}`),
      ]
    })
  }
}

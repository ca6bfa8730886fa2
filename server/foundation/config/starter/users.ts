import { EVENT_PREFIX } from '../../../../shared/protocol/event-channels.ts'
import { readPatterns } from '../lists.ts'
import { isCovered } from '../warnings/glob-coverage.ts'

/** The role of the first tokens. */
export const ROLE = 'member'

/** The user with the most that tokens may grant. */
export const CEILING = 'browsers'

/** The channels of `respcast bench` and `respcast doctor`. */
const TOOL_CHANNELS = 'bench:*'

/** The channels of the README and the guides. */
export const SAMPLE_CHANNELS = 'news,news:*,room:*,user:*,typing:*,ticker,ticker:*,answer:*'

/** PSUBSCRIBE needs a rule that equals its pattern, so the pattern of docs/guides/presence.md has its own. */
const EVENT_CHANNELS = `&${EVENT_PREFIX}* &${EVENT_PREFIX}*:room:*`

interface StarterFacts {
  /** Tokens may be granted them, and the backend may publish to them. */
  readonly channels: readonly string[]
  /** ACL rules that set a password. There is no administrator without one. */
  readonly admin: string | undefined
  readonly backend: string
}

/** The users of `respcast init` and `--platform`, each as its name and rules. */
export function starterUsers({ channels, admin, backend }: StarterFacts): string[][] {
  const patterns = channels.includes('*') ? ['*'] : [...new Set([...channels, TOOL_CHANNELS])]
  const allowed = `resetchannels &${patterns.join(' &')}`
  const words = (...rules: string[]): string[] => rules.join(' ').split(' ')
  return [
    ['default', 'off'],
    ...(admin === undefined ? [] : [['admin', 'on', admin, ...words('allkeys allchannels +@all')]]),
    [
      'backend',
      'on',
      backend,
      ...words(
        allowed,
        // @connection alone would include CLIENT KILL and CLIENT PAUSE. Stock clients send INFO when they connect.
        '+@connection +@transaction -@dangerous +info +publish +spublish +@stream +presence|count +presence|scan',
        '+token|revoke|sub +token|revoke|jti +token|revoke|channel +token|lift',
        '+token|revocations +token|explain +respcast|fleet +respcast|clients +respcast|subscriptions',
        '+subscribe +psubscribe +unsubscribe +pubsub|channels +pubsub|numsub',
        `(resetchannels ${EVENT_CHANNELS} +subscribe +psubscribe +unsubscribe +punsubscribe +@stream -xtrim)`,
      ),
    ],
    words(
      `role:${ROLE} off resetchannels`,
      '(resetchannels +subscribe +psubscribe +ssubscribe +@stream +presence &news &news:* &user:{sub} &user:{sub}:*)',
      '(resetchannels +publish +spublish &typing:{sub})',
    ),
    // A ceiling that is off refuses every token. It has no password, so nobody logs in as it.
    words(
      `${CEILING} on`,
      allowed,
      '+@pubsub +@stream +presence +@connection +@transaction +acl|whoami +token|why',
    ),
  ]
}

/** Reads a list of channel patterns, which may have the `&` of an ACL rule. @returns The patterns, or why they are unusable. */
export function readChannels(text: string): string[] | string {
  const items = readPatterns(text)
  if (typeof items === 'string') return items
  const patterns = items.map((item) => item.replace(/^&/, ''))
  if (patterns.length === 0) return 'it lists no channel pattern'
  if (patterns.includes('')) return 'a pattern is empty'
  return patterns.some((pattern) => pattern.includes('{sub}'))
    ? 'the placeholder {sub} works only in roles; write * in its place'
    : patterns
}

/** Reports whether a rule's pattern lies within the starter users' channels, or includes some of them. */
export function concernsChannels(pattern: string, channels: readonly string[]): boolean {
  return (
    isCovered(pattern, [...channels, TOOL_CHANNELS, `${EVENT_PREFIX}*`]) ||
    channels.some((channel) => isCovered(channel, [pattern]))
  )
}

import type { Logger, PeerFields, PeerLog } from '../../foundation/base/log.ts'
import { DIRECTIVES, findDirective, type NameOf } from '../../foundation/config/directives.ts'
import { defaultSetting, type Settings } from '../../foundation/config/settings.ts'

/** A directive that is a count, a size or a rate, and that 0 disables. */
export type LimitName = NameOf<'integer' | 'memory'>

const PUBLIC_VALUES = new Map(
  DIRECTIVES.filter(({ beyondLoopback }) => beyondLoopback !== undefined).map((directive) => [
    directive.name,
    Number(defaultSetting(directive, true).value),
  ]),
)

/** The rates that a page stays under with `latest`. */
const PUBLISH_RATES: readonly LimitName[] = [
  'ws-publish-rate',
  'ws-command-rate',
  'ws-input-rate',
  'http-publish-rate-per-user',
  'http-publish-rate-per-ip',
]

function adviceFor(name: LimitName): string | undefined {
  return PUBLISH_RATES.includes(name)
    ? 'Publish frequent updates, such as cursors, with { latest: true }'
    : undefined
}

/** The value that traffic is counted against: the one in effect, or the public one if only loopback disables it. 0 is none. */
export function thresholdOf(settings: Settings, name: LimitName): number {
  const value = Number(settings.value(name))
  if (value > 0 || settings.source(name).kind !== 'default') return value
  // Without the public listener, these limits never apply.
  return settings.integer('http-port') === 0 ? 0 : (PUBLIC_VALUES.get(name) ?? 0)
}

interface LimitsHost {
  readonly config: Settings
  readonly log: Logger
  readonly peerLog: PeerLog
}

/**
 * Decides what happens to traffic over a limit. On loopback, the code that enforces a public limit counts as it does in production,
 * but the traffic passes, and causes one warning.
 */
export class PublicLimits {
  readonly #host: LimitsHost
  readonly #warned = new Set<LimitName>()

  constructor(host: LimitsHost) {
    this.#host = host
  }

  /** As {@link thresholdOf}, but 0 once there is nothing left to enforce or to warn about. */
  threshold(name: LimitName): number {
    return this.#warned.has(name) && !this.isEnforced(name)
      ? 0
      : thresholdOf(this.#host.config, name)
  }

  /**
   * Reports whether a limit for each address leaves signed-in users out, as its default does. Any number of them may share a proxy or
   * a NAT, and each has limits of its own. A value that the operator has set counts all clients.
   */
  sparesUsers(name: LimitName): boolean {
    return this.#host.config.source(name).kind === 'default'
  }

  isEnforced(name: LimitName): boolean {
    return this.#host.config.value(name) !== 0
  }

  /**
   * Reports traffic over a threshold.
   *
   * @param peer Identifies it in the log. Omit it if the rejection has a line of its own.
   * @returns True if it must be throttled or rejected.
   */
  exceeded(name: LimitName, peer?: PeerFields): boolean {
    const { config, peerLog } = this.#host
    if (!this.isEnforced(name)) {
      if (!this.#warned.has(name)) this.#warn(name)
      return false
    }
    if (peer)
      peerLog.write('limited', () => ({
        directive: name,
        limit: config.limit(name),
        advice: adviceFor(name),
        ...peer,
      }))
    return true
  }

  #warn(name: LimitName): void {
    this.#warned.add(name)
    const { beyondLoopback, unit } = findDirective(name) ?? {}
    const value = unit?.endsWith('per second') ? `${beyondLoopback} per second` : beyondLoopback
    const advice = adviceFor(name) ?? 'Stay within it'
    this.#host.log.warn(
      { directive: name, limit: PUBLIC_VALUES.get(name) },
      `production would limit this traffic: ${name} is off on loopback, but ${value} on a public interface or behind a proxy. ${advice}, or set the directive`,
    )
  }
}

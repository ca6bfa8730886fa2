import type { Clock } from '../../../foundation/base/clock.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { NodeRecord } from './node.ts'

type Digests = NodeRecord['digests']

/** The digests that all gateways of a namespace should share. */
export const COMPARED_DIGESTS = ['issuers', 'acl', 'keys'] as const

/** Keys differ for a heartbeat or two even if all gateways reload together, or a previous secret expires. */
const KEYS_GRACE_MS = 3_000

const SETTINGS_DIFFER =
  'the same token may map to a different user there, or its messages may skip a publish hook'
const KEYS_DIFFER =
  'it trusts different token keys. Install the same secrets and key files on both, and send SIGHUP'

/** Logs each mismatch with another gateway once, and its resolution. */
export class MismatchWatch {
  readonly #clock: Clock
  readonly #log: Logger
  /** By gateway id and digest. */
  #open = new Map<string, { readonly sinceMs: number; logged?: string }>()

  constructor(clock: Clock, log: Logger) {
    this.#clock = clock
    this.#log = log
  }

  /** Call with the live gateways after each heartbeat. */
  check(own: Digests, nodes: readonly NodeRecord[]): void {
    const nowMs = this.#clock.monotonicMs()
    const before = this.#open
    this.#open = new Map()
    for (const { id, name: node, digests } of nodes) {
      for (const what of COMPARED_DIGESTS) {
        const key = `${id} ${what}`
        const mismatch = before.get(key) ?? { sinceMs: nowMs }
        if (own[what] === digests[what]) {
          if (mismatch.logged)
            this.#log.info({ node, what }, 'the configuration matches the other gateway again')
          continue
        }
        this.#open.set(key, mismatch)
        const pair = `${own[what]} ${digests[what]}`
        if (
          mismatch.logged === pair ||
          (what === 'keys' && nowMs - mismatch.sinceMs < KEYS_GRACE_MS)
        )
          continue
        mismatch.logged = pair
        const effect = what === 'keys' ? KEYS_DIFFER : SETTINGS_DIFFER
        this.#log.warn({ node, what }, `configuration mismatch with another gateway: ${effect}`)
      }
    }
  }
}

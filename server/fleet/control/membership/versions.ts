import type { Logger } from '../../../foundation/base/log.ts'
import type { NodeRecord } from './node.ts'
import type { SeenNode } from '../store.ts'

/** Reports whether two versions are more than one minor version apart. Unknown ones are not: a server without its manifest reports 0.0.0. */
function areApart(one: string, other: string): boolean {
  const [a, b] = [one, other].map((version) => /^(?!0\.0\.0$)(\d+)\.(\d+)\./.exec(version))
  if (!a || !b) return false
  return a[1] !== b[1] || Math.abs(Number(a[2]) - Number(b[2])) > 1
}

/**
 * Keeps a starting gateway out of a fleet with an incompatible version.
 *
 * A heartbeat registers a gateway and lists its peers in one step, so of two that start together, the second sees the first. A rejected
 * gateway asks for a lease of 0, so that it holds up neither a change nor the start of another gateway.
 */
export class VersionCheck {
  /** It has registered a lease while no incompatible peer had one. That lasts until it stops. */
  isAdmitted = false
  /** For `/readyz`, while this gateway is rejected. */
  problem: string | undefined
  readonly #log: Logger
  readonly #logged = new Set<string>()

  constructor(log: Logger) {
    this.#log = log
  }

  /** Reports whether this gateway may act on a heartbeat. @param leaseMs The lease that it asked for. */
  allows(self: NodeRecord, nodes: readonly SeenNode[], leaseMs: number): boolean {
    let problem: string | undefined
    for (const { record, leaseLeftMs } of nodes) {
      const { id, name, version } = record
      if (leaseLeftMs <= 0 || !areApart(self.version, version)) continue
      problem =
        `upstream: gateway '${name}' runs version ${version}, which is more than one minor version from this gateway's ${self.version}: ` +
        'upgrade one minor version at a time, or stop all gateways first'
      if (!this.#logged.has(id)) this.#log.error({ node: name, version }, problem)
      this.#logged.add(id)
    }
    if (!this.isAdmitted) {
      this.problem = problem
      this.isAdmitted = problem === undefined && leaseMs > 0
    }
    return this.isAdmitted && leaseMs > 0
  }
}

import type { Logger } from '../../foundation/base/log.ts'
import { MARKS } from './part.ts'
import { isNewer, splitKey, type Register } from './register.ts'

/** Keys in one log line. */
const MAX_LOGGED = 100

/** Collects the registers on which a recreated namespace and this gateway disagree. */
export class Conflicts {
  readonly #keptShared = new Set<string>()
  readonly #keptLocal = new Set<string>()

  compare(shared: Register, local: Register | undefined): void {
    if (local === undefined || local.value === shared.value) return
    if (splitKey(shared.key)[0] === MARKS) return
    const kept = isNewer(shared, local) ? this.#keptShared : this.#keptLocal
    kept.add(shared.key)
  }

  report(log: Logger): void {
    const count = this.#keptShared.size + this.#keptLocal.size
    if (count === 0) return
    log.warn(
      {
        keptShared: [...this.#keptShared].slice(0, MAX_LOGGED),
        keptLocal: [...this.#keptLocal].slice(0, MAX_LOGGED),
        count,
      },
      "the namespace was recreated and conflicts with this gateway's stored state: the later change wins",
    )
  }
}

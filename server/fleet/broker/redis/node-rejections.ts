import { isError, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import { shown, type Logger } from '../../../foundation/base/log.ts'
import { nodeText, type Node } from '../../upstream/node.ts'
import { isDenied, withRemedy } from '../../upstream/replies.ts'

type Rejectable = 'subscribe' | 'beacon' | 'role' | 'multi'

/** What a node rejects that the gateway needs. Each problem is logged once, and kept until the command succeeds. */
export class NodeRejections {
  readonly #log: Logger
  readonly #node: () => Node | undefined
  readonly #problems = new Map<Rejectable, string>()

  constructor(log: Logger, node: () => Node | undefined) {
    this.#log = log
    this.#node = node
  }

  get address(): string {
    const node = this.#node()
    return node === undefined ? 'the node' : nodeText(node)
  }

  get problems(): Iterable<string> {
    return this.#problems.values()
  }

  has(what: Rejectable): boolean {
    return this.#problems.has(what)
  }

  /** Adds or deletes a rejection, as the reply says. */
  note(what: Rejectable, reply: RespValue): void {
    if (isError(reply)) this.add(what, reply.message)
    else this.delete(what)
  }

  add(what: Rejectable, line: string): void {
    const problem = isDenied(line)
      ? `upstream-user: ${this.address} denied access (${shown(line)}): grant this user the commands and channels that respcast upstream-user prints`
      : withRemedy(`upstream: ${this.address} replied with ${shown(line)}`, line)
    if (this.#problems.get(what) !== problem) this.#log.warn({ what }, problem)
    this.#problems.set(what, problem)
  }

  delete(what: Rejectable): void {
    this.#problems.delete(what)
  }
}

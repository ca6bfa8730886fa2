import type { Control } from './control.ts'
import { idOffset } from './membership/node.ts'

/**
 * This gateway's identity and lease, for the components that are built before the control plane. Clients and revocations need its number
 * for their ids, while the control plane needs them to describe and share.
 */
export class LocalNode {
  /** Where its listeners are, once they are open. */
  addresses: Control['self']['addresses'] = { resp: '', http: '', admin: '' }
  /** See `NodeRecord`. */
  isPublisher: true | undefined
  outageMs: number | undefined
  /** Its current number among the gateways; 0 standalone. */
  readonly number: () => number
  /** Where its id counters start. */
  readonly idOffset: number
  #control: Control | undefined

  /** @param number Replaces that of the control plane, in tests. */
  constructor(random: () => number, number?: () => number) {
    this.idOffset = idOffset(random())
    this.number = number ?? (() => this.#attached().number)
  }

  attach(control: Control): void {
    this.#control = control
  }

  checkLease(): void {
    this.#attached().checkLease()
  }

  #attached(): Control {
    if (this.#control === undefined) throw new Error('the control plane is not attached yet')
    return this.#control
  }
}

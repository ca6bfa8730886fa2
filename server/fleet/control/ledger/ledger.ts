import type { KeptRegister } from '../journal.ts'
import { isNewer, splitKey, type Register, type Stamp } from '../register.ts'

interface Known extends Stamp {
  readonly isDeleted: boolean
}

/** The newest version of each register that this gateway knows. The values are with their owners. */
export class Ledger {
  readonly #known = new Map<string, Known>()
  #sweep: IterableIterator<string> | undefined

  /** Registers that are known, deleted ones included. */
  get size(): number {
    return this.#known.size
  }

  /** The version of a register that an edit follows; undefined if nobody has set it. */
  stampOf(key: string): Stamp | undefined {
    return this.#known.get(key)
  }

  /** Notes a register as known. @returns False if it is not newer than what is known. */
  take(register: Register | KeptRegister): boolean {
    const { key, version, uuid } = register
    if (!isNewer(register, this.#known.get(key))) return false
    const isDeleted = 'isDeleted' in register ? register.isDeleted : register.value === undefined
    this.#known.set(key, { version, uuid, isDeleted })
    return true
  }

  /** Those of these registers that are newer than what is known. */
  newer(registers: readonly Register[]): Register[] {
    return registers.filter((register) => isNewer(register, this.#known.get(register.key)))
  }

  /** Reports whether a register is known, and not deleted. */
  hasValue(key: string): boolean {
    return this.#known.get(key)?.isDeleted === false
  }

  forget(key: string): void {
    this.#known.delete(key)
  }

  /** The keys of the next registers. Successive calls cycle through all. */
  sweep(most: number): string[] {
    this.#sweep ??= this.#known.keys()
    const keys: string[] = []
    while (this.#sweep && keys.length < most) {
      const next = this.#sweep.next()
      if (next.done === true) this.#sweep = undefined
      else keys.push(next.value)
    }
    return keys
  }

  /**
   * Looks for the registers that are newer here than somewhere else, one at each step.
   *
   * @param there Keys of those that are not.
   * @param valueOf One whose owner has no value any more is left out.
   * @returns At each step the register, or undefined.
   */
  *lacking(
    there: ReadonlySet<string>,
    valueOf: (prefix: string, name: string) => string | undefined,
  ): IterableIterator<Register | undefined> {
    for (const key of this.#known.keys())
      yield there.has(key) ? undefined : this.registerOf(key, valueOf)
  }

  /** A register as it is here; undefined if it is unknown, or its owner has no value any more. */
  registerOf(
    key: string,
    valueOf: (prefix: string, name: string) => string | undefined,
  ): Register | undefined {
    const known = this.#known.get(key)
    if (known === undefined) return undefined
    const { version, uuid, isDeleted } = known
    const value = isDeleted ? undefined : valueOf(...splitKey(key))
    return isDeleted || value !== undefined ? { key, version, uuid, value } : undefined
  }
}

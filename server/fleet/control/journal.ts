import type { Register, Stamp } from './register.ts'

/** The last entry that a gateway has applied. */
export interface Position {
  /** Id of the stream; empty before the first. */
  readonly id: string
  /** Of the entry. */
  readonly uuid: string
  /** See `Heartbeat.epoch`. */
  readonly epoch: string
}

/** A register as a journal gives it back. */
export interface KeptRegister extends Stamp {
  readonly key: string
  readonly isDeleted: boolean
  /** Undefined where it was deleted, and where its part restores itself. */
  readonly value: string | undefined
}

/** Small values that a gateway keeps across restarts and shares with no other. */
export interface LocalState {
  get(key: string): string | undefined
  keys(): Iterable<string>
  /** Sets values, or deletes those that are undefined. Resolves after the fsync, with false if they could not be stored. */
  set(changes: ReadonlyMap<string, string | undefined>): Promise<boolean>
}

/** The stamps of the registers that a gateway knows. */
export interface Stamps {
  take(register: KeptRegister): boolean
  stampOf(key: string): Stamp | undefined
  hasValue(key: string): boolean
}

/** Where a gateway keeps what it has applied, so that nothing acknowledged is lost with the upstream. */
export interface Journal {
  /** What was kept when the process started: registers, tombstones included, and the last position. */
  readonly kept: {
    readonly registers: readonly KeptRegister[]
    readonly position: Position | undefined
  }
  readonly local: LocalState
  /** Moves the registers that need only their stamp from {@link kept} to `stamps`, so that they are not in memory twice. */
  useStamps?(stamps: Stamps): void
  /** Settles after the fsync. Never rejects. @returns False where it could not be written. */
  append(registers: readonly Register[], position: Position): Promise<boolean>
  /**
   * Takes registers of a whole state, of which there may be very many. They are written a part at a time, after the next
   * {@link append}: a gateway does not wait for them before it serves, nor does an entry that comes meanwhile.
   */
  note(registers: readonly Register[]): void
}

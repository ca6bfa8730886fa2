import type { Origin } from './entry.ts'
import type { LocalState } from './journal.ts'
import type { NodeRecord } from './membership/node.ts'
import type { Register } from './register.ts'

/** Prefix of the registers that hold notes about the parts, such as which have been seeded. */
export const MARKS = 's'

/** The namespace, as far as this gateway has read it. */
export interface Namespace {
  /** By name, without the prefix. */
  readonly marks: ReadonlyMap<string, string>
  /** 0 for a register that was never set. */
  versionOf(key: string): number
  /** The other gateways that run, or have crashed in mid-deploy and may return. */
  peers(): readonly NodeRecord[]
  /** By the upstream's clock. */
  nowMs(): number
}

/** Where a change came from, as its owner notes it. */
export interface Change {
  /** Undefined where whole state was read: nobody knows any more who ordered what. */
  readonly origin: Origin | undefined
  /** By the clock of the upstream, in ms since 1970. */
  readonly atMs: number
  /** It was committed before this gateway came, or while it was cut off. */
  readonly isLate: boolean
  /** It comes from this gateway's own journal, at the start. */
  readonly isRestored?: boolean
}

/** A new value for a register; undefined deletes it. */
export interface Edit {
  readonly key: string
  readonly value: string | undefined
  /** Of an offline edit: it loses against any other value, even one that is restored later. */
  readonly isSeed?: boolean
}

/**
 * State of one kind that gateways share, as its owner keeps it: users, revocations. The owner alone knows what a value means; the
 * control plane carries values and decides which is the newest.
 */
export interface SharedPart {
  /** Names its registers: `u` users, `r` revocations, `k` kills. */
  readonly prefix: string
  /** What a journal has kept of it is in force before the control plane starts. */
  readonly restoresItself?: boolean
  /** Values end by themselves: one that the owner does not have any more, though it was not deleted, is of no use to anybody. */
  readonly forgets?: boolean
  /**
   * Each value takes something from sessions, whatever the others are: very many are put in force in several turns of the event loop, and
   * before what may give something.
   */
  readonly onlyTakes?: boolean
  /** Called at the start, before the journal is applied. */
  start?(state: LocalState, namespace: Namespace): void
  /** Changes that were made while this gateway was down. They are committed after {@link strays}, before it serves. */
  offlineEdits?(): readonly Edit[]
  /** Offline edits that had to wait. Asked for at each heartbeat after {@link joined}. */
  dueEdits?(): readonly Edit[]
  /** Called once, when the strays and offline edits of all parts are committed. @param nowMs By the upstream's clock. */
  joined?(nowMs: number): void
  /** Called with a register of the upstream that this gateway is about to overwrite with a newer one. */
  overwriting?(register: Register): void
  /** With {@link forgets}: the keys that were dropped since the last call, and should not wait for the sweep. */
  takeDropped?(): readonly string[]
  /** The names that have a value now. */
  names(): Iterable<string>
  /** The value of a name now; undefined if it has none. */
  valueOf(name: string): string | undefined
  /**
   * Settles what this gateway has and its namespace does not know, once, when it has read the namespace for the first time: drops it,
   * or returns it to be committed. Each is asked for when the one before has been taken.
   *
   * @param isKnown Reports whether the namespace has a register of this name, deleted or not.
   * @param isNew Nobody has shared anything of this part there: this gateway is the first.
   */
  strays(
    isKnown: (name: string) => boolean,
    isNew: boolean,
  ): Iterable<{ readonly name: string; readonly value: string } | undefined>
  /** Reports whether a value can be put in force. An entry is applied as a whole or not at all. */
  accepts(name: string, value: string): boolean
  /**
   * Puts values in force within the call: no command that comes later, and no login, sees what was before.
   *
   * @param registers Of this part, each accepted, and each newer than what is in force.
   * @returns When no session gets anything any more that the change takes from it: the number of sessions that it hit.
   */
  apply(registers: readonly Register[], change: Change): number | Promise<number>
}

/**
 * One versioned value that gateways share: a user, a revocation or a kill. Whoever holds two states of a register keeps the newer one, so
 * that any two gateways, and any two upstreams, come to the same.
 */
export interface Register {
  /** Its part and its name in it, `<prefix>:<name>`, a byte string: see {@link SharedPart}. */
  readonly key: string
  /** 1 for a value that a gateway brought along; for a change, see {@link nextVersion}. */
  readonly version: number
  /** Of the edit: 16 lower-case hexadecimal digits, random. It decides between two edits of one version. */
  readonly uuid: string
  /** Undefined once it has been deleted: the deletion itself is kept, so that an older value does not come back. */
  readonly value: string | undefined
}

/** A register without its value. */
export type Stamp = Pick<Register, 'version' | 'uuid'>

/** Reports whether `one` replaces `other`. */
export function isNewer(one: Stamp, other: Stamp | undefined): boolean {
  if (other === undefined || one.version !== other.version) {
    return one.version > (other?.version ?? 0)
  }
  return one.uuid > other.uuid
}

/**
 * The version of a change: its time on the upstream's clock, so that changes stay ordered even if the upstream lost its state between them.
 * It exceeds the version that it replaces even if that clock went back.
 */
export function nextVersion(replaced: Stamp | undefined, nowMs: number): number {
  return Math.max((replaced?.version ?? 0) + 1, nowMs)
}

/**
 * The uuid of values that a gateway brings along (version 1). It falls with time, so the older of two seeds wins: a gateway with a new disk
 * yields to existing state in whatever order the gateways start.
 *
 * @param random At least 6 random hexadecimal digits.
 */
export function seedUuid(nowMs: number, random: string): string {
  const secondsLeft = Math.max(0, 0xffff_ffff - Math.floor(nowMs / 1_000))
  return secondsLeft.toString(16).padStart(10, '0') + random.slice(0, 6)
}

/** The prefix and the name of a register's key. */
export function splitKey(key: string): readonly [prefix: string, name: string] {
  const colon = key.indexOf(':')
  return [key.slice(0, colon), key.slice(colon + 1)]
}

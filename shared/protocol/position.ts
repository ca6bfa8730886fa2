/** A place in the history of a server or namespace, written `<epoch>-<number>` like a Redis stream id. */
export interface Position {
  /** Names one unbroken recording. Later epochs are larger. */
  readonly epoch: number
  /** Counts the recorded messages of all channels, so it skips values within one channel. */
  readonly number: number
}

const STREAM_ID = /^(\d{1,20})(?:-(\d{1,20}))?$/

/** @param missingNumber The number of an id that has only an epoch. @returns Undefined for a malformed id. */
export function parsePosition(text: string, missingNumber = 0): Position | undefined {
  const [, epoch, number = missingNumber] = STREAM_ID.exec(text) ?? []
  return epoch === undefined ? undefined : { epoch: Number(epoch), number: Number(number) }
}

export function formatPosition({ epoch, number }: Position): string {
  return `${epoch}-${number}`
}

/** Negative if `a` is older than `b`, and zero if they are equal. */
export function comparePositions(a: Position, b: Position): number {
  return a.epoch - b.epoch || a.number - b.number
}

/** Reports whether an id is a lone number of the size of a Unix time. */
export function isUnixTime(text: string): boolean {
  return /^[1-9]\d{9,18}$/.test(text)
}

/** Channels in the order of their last write, and their memory. */
export class Share<Tail> {
  memoryBytes = 0
  oldest: Slot<Tail> | undefined
  newest: Slot<Tail> | undefined
}

/** The share of a history rule, with those of its prefixes. */
export class RuleShare<Tail> extends Share<Tail> {
  readonly headLength: number
  readonly prefixes = new Map<string, Share<Tail>>()
  /** Compared whenever a prefix changes, so it is the largest of those that are being written. */
  largest: Share<Tail> | undefined

  constructor(headLength: number) {
    super()
    this.headLength = headLength
  }
}

/** A tail's position in a share. */
export class Slot<Tail, Of extends Share<Tail> = Share<Tail>> {
  readonly tail: Tail
  readonly share: Of
  older: Slot<Tail> | undefined
  newer: Slot<Tail> | undefined

  constructor(tail: Tail, share: Of) {
    this.tail = tail
    this.share = share
    this.#link()
  }

  moveToEnd(): void {
    if (this.newer === undefined) return
    this.unlink()
    this.#link()
  }

  unlink(): void {
    const { older, newer, share } = this
    if (older) older.newer = newer
    else share.oldest = newer
    if (newer) newer.older = older
    else share.newest = older
    this.older = this.newer = undefined
  }

  #link(): void {
    const { share } = this
    this.older = share.newest
    if (share.newest) share.newest.newer = this
    else share.oldest = this
    share.newest = this
  }
}

/** A tail's position in its rule. */
export type RuleSlot<Tail> = Slot<Tail, RuleShare<Tail>>

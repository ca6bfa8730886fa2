/** The memory of one generation, and what an entry counts besides its name. A rule has four generations. */
const GENERATION_BYTES = 524_288
const ENTRY_BYTES = 48

/** The most recently set floors. They leave a generation at a time, which needs no order within one. */
class RecentFloors {
  #young = new Map<string, number>()
  #old = new Map<string, number>()
  #youngBytes = 0
  readonly #release: (channel: string, floor: number) => boolean

  /** @param release Takes an entry that is due to leave, or returns false to keep it. */
  constructor(release: (channel: string, floor: number) => boolean) {
    this.#release = release
  }

  get(channel: string): number | undefined {
    return this.#young.get(channel) ?? this.#old.get(channel)
  }

  set(channel: string, floor: number): void {
    if (!this.#young.has(channel)) this.#youngBytes += ENTRY_BYTES + channel.length
    this.#old.delete(channel)
    this.#young.set(channel, floor)
    if (this.#youngBytes < GENERATION_BYTES) return
    for (const entry of this.#old) if (!this.#release(...entry)) this.#young.set(...entry)
    this.#old = this.#young
    this.#young = new Map()
    this.#youngBytes = 0
  }

  delete(channel: string): void {
    if (!this.#young.delete(channel)) this.#old.delete(channel)
  }

  entries(): [channel: string, floor: number][] {
    return [...this.#old, ...this.#young]
  }
}

/**
 * The floors of one rule's channels that have no tail, in bounded memory. A floor is exact for the channels that were last read or removed,
 * and never too low for the others. The two groups are apart, so that a flood of channels without readers causes no gap for a reader.
 * `FLOORS` in upstream/floors.ts is the counterpart in Lua.
 */
export class Floors {
  /** The floor of every channel without an entry. */
  base = 0
  readonly #read: RecentFloors
  readonly #unread: RecentFloors

  constructor(isInUse: (channel: string) => boolean) {
    const release = (channel: string, floor: number): boolean => {
      if (isInUse(channel)) return false
      this.base = Math.max(this.base, floor)
      return true
    }
    this.#read = new RecentFloors(release)
    this.#unread = new RecentFloors(release)
  }

  of(channel: string): number {
    return this.#read.get(channel) ?? this.#unread.get(channel) ?? this.base
  }

  /** Notes that a client may hold a position in a channel. */
  read(channel: string, floor = this.of(channel)): void {
    this.#unread.delete(channel)
    this.#read.set(channel, floor)
  }

  /** Takes the last number of a channel whose tail is removed. */
  removed(channel: string, floor: number): void {
    const group = this.#read.get(channel) === undefined ? this.#unread : this.#read
    group.set(channel, floor)
  }

  /** Oldest first, and the channels with readers last. An entry is outdated while its channel has a tail. */
  entries(): [channel: string, floor: number][] {
    return [...this.#unread.entries(), ...this.#read.entries()]
  }
}

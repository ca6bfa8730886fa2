export interface ModelRule {
  readonly count: number
  readonly ageMs: number
  readonly bytes: number
}

export interface ModelMessage {
  readonly number: number
  readonly payload: string
  readonly sender: string | undefined
  readonly atMs: number
}

/** History as its documentation describes it, without regard for speed. */
export class HistoryModel {
  head = 0
  readonly deleted = new Set<number>()
  readonly #ruleOf: (channel: string) => ModelRule
  readonly #maxBytes: number
  readonly #all = new Map<string, ModelMessage[]>()
  /** In the order of their last write. */
  readonly #channels = new Map<string, { kept: ModelMessage[]; floor: number; checkMs: number }>()
  /** Of removed channels. The tests have too few for one to be forgotten. */
  readonly #floors = new Map<string, number>()

  constructor(ruleOf: (channel: string) => ModelRule, maxBytes: number) {
    this.#ruleOf = ruleOf
    this.#maxBytes = maxBytes
  }

  /** Everything that was ever published to a channel after a number. */
  after(channel: string, number: number): ModelMessage[] {
    return (this.#all.get(channel) ?? []).filter((message) => message.number > number)
  }

  kept(channel: string): ModelMessage[] {
    return this.#channels.get(channel)?.kept ?? []
  }

  floor(channel: string): number {
    return this.#channels.get(channel)?.floor ?? this.#floors.get(channel) ?? 0
  }

  get memoryBytes(): number {
    return this.#memoryOf(undefined)
  }

  /** @param rule Undefined for all rules. */
  #memoryOf(rule: ModelRule | undefined): number {
    let bytes = 0
    for (const [channel, { kept }] of this.#channels) {
      if (rule && rule !== this.#ruleOf(channel)) continue
      bytes += 512 + channel.length
      for (const { payload, sender = '' } of kept) bytes += 128 + payload.length + sender.length
    }
    return bytes
  }

  publish(channel: string, payload: string, sender: string | undefined, atMs: number): void {
    const message = { number: ++this.head, payload, sender, atMs }
    const rule = this.#ruleOf(channel)
    this.#all.set(channel, [...this.after(channel, 0), message])
    const checkMs = this.#channels.get(channel)?.checkMs ?? atMs + rule.ageMs
    const state = { kept: this.kept(channel), floor: this.floor(channel), checkMs }
    this.#channels.delete(channel)
    this.#channels.set(channel, state)
    if (payload.length > rule.bytes) state.floor = message.number
    else state.kept.push(message)
    const bytes = (): number => state.kept.reduce((sum, one) => sum + one.payload.length, 0)
    this.#removeWhile(channel, () => state.kept.length > rule.count || bytes() > rule.bytes)
    while (this.memoryBytes > this.#maxBytes) {
      // The oldest channel of the largest rule. No channel of the tests has a prefix.
      const ruleBytes = (one: string): number => this.#memoryOf(this.#ruleOf(one))
      const [oldest = ''] = [...this.#channels.keys()].toSorted(
        (a, b) => ruleBytes(b) - ruleBytes(a),
      )
      this.trim(oldest)
      this.#forget(oldest)
    }
  }

  trim(channel: string): void {
    this.#removeWhile(channel, () => true)
  }

  /** XDEL. @returns Whether the message was kept. */
  delete(channel: string, number: number): boolean {
    const kept = this.kept(channel)
    const index = kept.findIndex((message) => message.number === number)
    if (index < 0) return false
    kept.splice(index, 1)
    this.deleted.add(number)
    return true
  }

  /** A channel is checked when the message that was its oldest at the last check expires, and is removed then if it is empty. */
  expire(nowMs: number): void {
    for (const [channel, state] of this.#channels) {
      const { ageMs } = this.#ruleOf(channel)
      this.#removeWhile(channel, ({ atMs }) => nowMs - atMs >= ageMs)
      if (state.checkMs > nowMs) continue
      if (state.kept[0]) state.checkMs = state.kept[0].atMs + ageMs
      else this.#forget(channel)
    }
  }

  #forget(channel: string): void {
    this.#floors.set(channel, this.floor(channel))
    this.#channels.delete(channel)
  }

  #removeWhile(channel: string, test: (oldest: ModelMessage) => boolean): void {
    const state = this.#channels.get(channel)
    while (state?.kept[0] && test(state.kept[0])) {
      state.floor = Math.max(state.floor, state.kept.shift()?.number ?? 0)
    }
  }
}

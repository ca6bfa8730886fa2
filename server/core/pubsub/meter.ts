import type { MeteredKind } from '../delivery/turn.ts'
import type { Space } from './subscriber.ts'

/** Samples that are taken before the distance between samples doubles. */
export const SAMPLES_PER_STRIDE = 4_096

/** A message to this many subscribers is always counted: a rare broadcast weighs too much to be left to chance. */
const BROADCAST_RECEIVERS = 64

const SPACE_OF: Readonly<Record<MeteredKind, Space>> = {
  message: 'channel',
  pmessage: 'pattern',
  smessage: 'shard',
  xmessage: 'channel',
  latest: 'channel',
  presence: 'channel',
}

/** Traffic of one subscribed channel, pattern or shard channel. */
export interface NameTraffic {
  readonly space: Space
  /** Byte string. */
  readonly name: string
  messages: number
  deliveries: number
  /** Payload bytes, once for each message. */
  bytes: number
}

type Tally = Pick<NameTraffic, 'messages' | 'bytes'>

/**
 * Counts messages by subscribed name over one short window. The first {@link SAMPLES_PER_STRIDE} are counted exactly, later ones
 * in ever sparser samples, so time and memory grow with the logarithm of the load. Broadcasts are not sampled.
 */
export class TrafficMeter {
  readonly #random: () => number
  readonly #names: Record<Space, Map<string, NameTraffic>> = {
    channel: new Map(),
    pattern: new Map(),
    shard: new Map(),
  }
  /** A channel delivers the same message as up to three kinds. Each is counted apart, and the busiest stands for the channel. */
  readonly #byKind = new Map<NameTraffic, Partial<Record<MeteredKind, Tally>>>()
  #samples = 0
  /** Messages that the next sample stands for. */
  #weight = 1
  #untilSample = 1

  /** @param random 0 to 1. */
  constructor(random: () => number) {
    this.#random = random
  }

  /** The counts are estimates. */
  get isSampled(): boolean {
    return this.#samples > SAMPLES_PER_STRIDE
  }

  count(kind: MeteredKind, name: string, receivers: number, payloadBytes: number): void {
    if (receivers >= BROADCAST_RECEIVERS) {
      this.#add(kind, name, 1, receivers, payloadBytes)
    } else if (--this.#untilSample === 0) {
      this.#add(kind, name, this.#weight, receivers, payloadBytes)
      const stride = 2 ** Math.floor(++this.#samples / SAMPLES_PER_STRIDE)
      // A fixed distance would always meet the same channels of a publisher that takes them in turn.
      this.#weight = this.#untilSample = stride + Math.floor(this.#random() * stride)
    }
  }

  of(space: Space, name: string): NameTraffic | undefined {
    return this.#names[space].get(name)
  }

  *all(): IterableIterator<NameTraffic> {
    for (const names of Object.values(this.#names)) yield* names.values()
  }

  #add(
    kind: MeteredKind,
    name: string,
    messages: number,
    receivers: number,
    payloadBytes: number,
  ): void {
    const space = SPACE_OF[kind]
    let traffic = this.of(space, name)
    if (!traffic) {
      traffic = { space, name, messages: 0, deliveries: 0, bytes: 0 }
      this.#names[space].set(name, traffic)
    }
    const tallies = this.#byKind.get(traffic) ?? {}
    this.#byKind.set(traffic, tallies)
    const tally = (tallies[kind] ??= { messages: 0, bytes: 0 })
    tally.messages += messages
    tally.bytes += messages * payloadBytes
    traffic.messages = Math.max(traffic.messages, tally.messages)
    traffic.bytes = Math.max(traffic.bytes, tally.bytes)
    traffic.deliveries += messages * receivers
  }
}

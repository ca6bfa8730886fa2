import { setTimeout as sleep } from 'node:timers/promises'
import { connectRaw, type RawClient } from '../../../test/support/wire/resp-client.ts'
import { waitUntil } from '../../../test/support/topologies/ask-node.ts'
import type { Node } from '../../../test/support/topologies/node.ts'
import { STATE, stateField } from './fleet.ts'

export const PAYLOAD_BYTES = 100
const PIPELINE = 100
/** Unrecorded messages at which a flood pauses, so that its rate is one that the recorders sustain. */
const MAX_BACKLOG = 2_000

/** The names `bench:0` and so on. */
export function channelNames(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `bench:${at}`)
}

/** The only publisher of an upstream. It publishes to its channels in turn, and each payload is its number, from 0 on. */
export class Publisher {
  published = 0
  readonly #upstream: Node
  readonly #client: RawClient
  readonly #channels: readonly string[]

  private constructor(upstream: Node, client: RawClient, channels: readonly string[]) {
    this.#upstream = upstream
    this.#client = client
    this.#channels = channels
  }

  /** The connection ends with the upstream. */
  static async open(upstream: Node, channels: readonly string[]): Promise<Publisher> {
    return new Publisher(upstream, await connectRaw(upstream.port), channels)
  }

  /** Publishes one pipeline, and waits for its replies. */
  async publish(count: number): Promise<void> {
    this.#client.send(`${this.#commands(count)}PING\r\n`)
    await this.#client.takeUntil('+PONG\r\n')
  }

  /** Publishes pipelines without a pause, for an upstream without recorders. */
  async floodPlain(count: number): Promise<void> {
    for (let left = count; left > 0; left -= PIPELINE) await this.publish(Math.min(left, PIPELINE))
  }

  /** Publishes as fast as the recorders write, and waits for the last message. @throws Error The epoch has ended, or recording stands still. */
  async flood(count: number): Promise<void> {
    const epoch = await stateField(this.#upstream, 'epoch')
    for (let left = count; left > 0; left -= MAX_BACKLOG / 2) {
      await this.#recorded(this.published - MAX_BACKLOG / 2)
      await this.floodPlain(Math.min(left, MAX_BACKLOG / 2))
    }
    await this.#recorded(this.published)
    if ((await stateField(this.#upstream, 'epoch')) !== epoch)
      throw new Error('the epoch has ended')
  }

  /** Publishes single messages until `signal` aborts. @param onSend Gets each message's number directly before it is sent. */
  async pace(
    intervalMs: number,
    signal: AbortSignal,
    onSend?: (number: number) => void,
  ): Promise<void> {
    while (!signal.aborted) {
      onSend?.(this.published)
      this.#client.send(this.#commands(1))
      await sleep(intervalMs)
      this.#client.takeAll()
    }
    await this.publish(0)
  }

  #recorded(count: number): Promise<void> {
    // The inner loop polls more often than `waitUntil`, whose pauses would leave the recorders idle.
    return waitUntil(`${count} recorded messages`, async () => {
      for (let attempt = 0; attempt < 1_000; attempt++) {
        if (Number(await this.#client.askBulk('HGET', STATE, 'head')) >= count) return true
        await sleep(1)
      }
      return false
    })
  }

  #commands(count: number): string {
    let commands = ''
    for (let at = 0; at < count; at++) {
      const channel = this.#channels[this.published % this.#channels.length] ?? ''
      const payload = String(this.published++).padStart(PAYLOAD_BYTES, '0')
      commands += `*3\r\n$7\r\nPUBLISH\r\n$${channel.length}\r\n${channel}\r\n$${PAYLOAD_BYTES}\r\n${payload}\r\n`
    }
    return commands
  }
}

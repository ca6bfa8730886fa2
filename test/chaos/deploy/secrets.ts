import type { Redis } from 'ioredis'

/** Messages that are erased one restart after they were published, so that an old snapshot still has them. */
export class Secrets {
  readonly #redis: Redis
  #count = 0

  constructor(redis: Redis) {
    this.#redis = redis
  }

  /** Erases all, and publishes another. */
  async rotate(): Promise<void> {
    await Promise.all(this.#channels.map((channel) => this.#redis.xtrim(channel, 'MAXLEN', 0)))
    await this.#redis.publish(`secret:${this.#count++}`, 'secret')
  }

  /** Lists the erased channels that have a message. */
  async returned(): Promise<string[]> {
    const erased = this.#channels.slice(0, -1)
    const kept = await Promise.all(erased.map((channel) => this.#redis.xrange(channel, '-', '+')))
    return erased.filter((_, at) => kept[at]?.length)
  }

  get #channels(): string[] {
    return Array.from({ length: this.#count }, (_, at) => `secret:${at}`)
  }
}

import { setTimeout as sleep } from 'node:timers/promises'
import { onTestFinished } from 'vitest'
import type { Server } from '../../compatibility/support/server.ts'
import { mint } from '../../compatibility/support/state.ts'
import type { PlainMap } from '../../support/wire/ask.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'

export const ROOM = 'room:load'

/** A member of the room that follows it and watches its presence. It resumes from its position when it reconnects. */
export class Member {
  readonly sub: string
  readonly #connections: LineConnection[] = []

  constructor(sub: string) {
    this.sub = sub
  }

  get connection(): LineConnection | undefined {
    return this.#connections.at(-1)
  }

  /** The messages and gaps of all its connections. */
  get events(): string[] {
    return this.#connections.flatMap(({ events }) => events)
  }

  /** The users that it sees in the room. */
  get sees(): string[] {
    return Object.keys(this.connection?.view(ROOM).members ?? {}).toSorted()
  }

  async connect({ port }: Server): Promise<this> {
    const respcast = { channels: [ROOM], presence: [ROOM] }
    const next = await LineConnection.open(
      port,
      await mint({ claims: { sub: this.sub, respcast } }),
    )
    await next.follow(ROOM, this.connection?.position)
    await next.ask('PRESENCE', 'WATCH', ROOM)
    this.#connections.push(next)
    return this
  }
}

/** Publishes and revokes without a pause through one gateway, until it is stopped. */
export class Backend {
  readonly published: string[] = []
  readonly revoked: string[] = []
  /** Error replies, and revocations that a gateway did not confirm. */
  readonly errors: string[] = []
  readonly #hasIds: boolean
  #isRunning = false
  #loops: Promise<unknown> = Promise.resolve()

  /** @param hasIds It publishes with ids, and repeats an earlier message after each new one. */
  constructor(hasIds: boolean) {
    this.#hasIds = hasIds
    onTestFinished(() => void (this.#isRunning = false))
  }

  /** @param waitMs How long a revocation waits for the other gateways. */
  start(server: Server, waitMs: number): void {
    this.#isRunning = true
    this.#loops = Promise.all([
      this.#repeat(() => this.#publish(server)),
      this.#repeat(() => this.revoke(server, `user-${this.revoked.length}`, waitMs)),
    ])
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    await this.#loops
  }

  async revoke(server: Server, sub: string, waitMs: number): Promise<void> {
    this.revoked.push(sub)
    const reply = await server.ask(
      'TOKEN',
      'REVOKE',
      'SUB',
      sub,
      'HARD',
      'PERSIST',
      'WAIT',
      'ALL',
      `${waitMs}`,
    )
    if (typeof reply === 'string') this.errors.push(reply)
    else if ((reply as PlainMap)['fenced-by'] !== 0) this.errors.push('unconfirmed')
  }

  async #publish(server: Server): Promise<void> {
    const number = this.published.length
    this.published.push(`${number}`)
    const commands = this.#hasIds
      ? [number, number >> 1].map((each) => ['XPUBLISH', `id-${each}`, ROOM, `${each}`])
      : [['PUBLISH', ROOM, `${number}`]]
    for (const command of commands) await this.#send(server, command)
  }

  /** Publishes every message again, which must deliver none. */
  async repeatAll(server: Server): Promise<void> {
    for (const payload of this.#hasIds ? this.published : [])
      await this.#send(server, ['XPUBLISH', `id-${payload}`, ROOM, payload])
    await this.#publish(server)
  }

  async #send(server: Server, command: readonly string[]): Promise<void> {
    const reply = await server.ask(...command)
    if (typeof reply === 'string') this.errors.push(reply)
  }

  async #repeat(step: () => Promise<void>): Promise<void> {
    while (this.#isRunning) {
      await step().catch((error: unknown) => void this.errors.push(String(error)))
      await sleep(5)
    }
  }
}

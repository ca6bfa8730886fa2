import { sleep, systemClock } from '../../../foundation/base/clock.ts'
import type { Deployment, Endpoint } from './deployment.ts'
import { explain, failure, lift, missingRules } from './failures.ts'
import type { Plan } from './plan.ts'
import { subscribe } from './subscriber.ts'
import type { Tally } from './tally.ts'

/** Handshakes in flight, well below `ws-max-unauthenticated-per-ip`. */
const BATCH = 50

/** `http-connection-rate-per-ip` closes the socket, or answers 429 behind a proxy. */
const THROTTLED = /ECONNRESET|EPIPE|response: 429/

/** The subscribers of a run. */
export class Clients {
  readonly #deployment: Deployment
  readonly #plan: Plan
  readonly #tally: Tally
  readonly #closers: (() => void)[] = []

  constructor(deployment: Deployment, plan: Plan, tally: Tally) {
    this.#deployment = deployment
    this.#plan = plan
    this.#tally = tally
  }

  get connected(): number {
    return this.#closers.length
  }

  /** @returns Warnings. @throws {BackendError} Not all clients could subscribe. */
  async connect(signal: AbortSignal): Promise<string[]> {
    const waiting = Array.from(
      { length: this.#tally.load.clients },
      (_, client) => client,
    ).reverse()
    let connectedAtPause: number | undefined
    while (waiting.length > 0 && !signal.aborted) {
      // The first client goes alone, so that a bad token does not get this address's logins throttled.
      const batch = waiting.splice(this.connected === 0 ? -1 : -BATCH)
      const results = await Promise.all(batch.map((client) => this.#open(client)))
      const failed = batch.flatMap((client, at) =>
        results[at] === undefined ? [] : [{ client, cause: results[at] }],
      )
      if (failed.length === 0) continue
      // Unlike a limit on connections, a rate limit admits more after a pause.
      const fatal = failed.find(
        ({ cause }) => !THROTTLED.test(cause) || connectedAtPause === this.connected,
      )
      if (fatal) throw this.#errorOf(fatal.client, fatal.cause)
      waiting.push(...failed.map(({ client }) => client))
      connectedAtPause = this.connected
      await sleep(1_100)
    }
    if (connectedAtPause === undefined) return []
    const directive = 'http-connection-rate-per-ip'
    return [
      `Connecting was slowed by the per-address limit ${directive}, or that of a proxy. Latency is unaffected. ${lift(directive)}`,
    ]
  }

  close(): void {
    for (const close of this.#closers.splice(0)) close()
  }

  /** @returns The cause, if it failed. */
  async #open(client: number): Promise<string | undefined> {
    const { run, stem, mode } = this.#plan
    const tally = this.#tally
    const channel = stem + (client % tally.load.channels)
    const result = await subscribe(
      this.#endpointOf(client),
      await this.#deployment.tokenFor(`bench-${run}-${client}`, channel),
      mode === 'follow' ? ['XSUBSCRIBE', 'STREAMS', channel, '$'] : ['SUBSCRIBE', channel],
      {
        message: (sequence) => tally.deliver(client, sequence, systemClock.monotonicMs()),
        gap: () => tally.gaps++,
        end: (cause) => tally.disconnect(client, cause),
      },
    )
    if (typeof result === 'string') return result
    this.#closers.push(result)
    return undefined
  }

  /** Spreads each channel's clients over the endpoints, as a load balancer would. */
  #endpointOf(client: number): Endpoint {
    const { endpoints } = this.#deployment
    const { channels } = this.#tally.load
    return endpoints[
      ((client % channels) + Math.floor(client / channels)) % endpoints.length
    ] as Endpoint
  }

  #errorOf(client: number, cause: string): Error {
    if (cause.startsWith('NOPERM')) {
      const { glob, mode } = this.#plan
      const { ceiling } = this.#deployment
      const rules = missingRules(
        cause,
        glob,
        mode === 'follow' ? '+subscribe +@stream' : '+subscribe',
      )
      const remedy = ceiling
        ? `As an admin, run: ACL SETUSER ${ceiling} ${rules}`
        : `Pass --token-file with a token that may, within a ceiling that has ${rules}`
      return failure('NOPERM', `the clients may not subscribe to ${glob}. ${remedy}`)
    }
    const { code, text } = explain(cause)
    const count = `${this.connected} of ${this.#tally.load.clients}`
    return failure(
      code,
      `connected ${count} clients, then ${this.#endpointOf(client).url} failed: ${text}`,
    )
  }
}

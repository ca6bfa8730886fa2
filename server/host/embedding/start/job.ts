import type { RespcastServer } from '../../server.ts'
import type { RespcastMethods } from '../handle.ts'

interface Started {
  readonly respcast: RespcastServer
  readonly methods: RespcastMethods
}

/** Takes calls to the upstream in a process without an HTTP server. */
export class JobGateway {
  /** It has joined the fleet. A later outage does not change that. */
  hasJoined = false
  readonly #start: () => Promise<Started>
  readonly #calls = new Set<Promise<unknown>>()
  #started: Promise<Started> | undefined

  constructor(start: () => Promise<Started>) {
    this.#start = start
  }

  /** Starts it, unless that has begun. @param onJoined Also runs if it cannot start, so that calls fail with the reason. */
  join(onJoined: () => void): void {
    if (this.#started) return
    const joined = async ({ respcast: { core } }: Started): Promise<void> => {
      if (core.control.refusal) await new Promise((resolve) => core.control.onFence(resolve))
    }
    const end = (): void => {
      this.hasJoined = true
      onJoined()
    }
    this.#started = this.#start()
    this.#started.then(joined).then(end, end)
  }

  /** Runs a call, after {@link join}. */
  call<Result>(run: (methods: RespcastMethods) => Result | Promise<Result>): Promise<Result> {
    const result = (this.#started as Promise<Started>).then(({ methods }) => run(methods))
    const end = (): boolean => this.#calls.delete(result)
    this.#calls.add(result)
    result.then(end, end)
    return result
  }

  /** Resolves when the calls in flight have ended. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#calls)
  }

  /** Leaves the fleet after the calls in flight. It never rejects. */
  async stop(): Promise<void> {
    await this.settled()
    await this.#started?.then(({ respcast }) => respcast.stop()).catch(() => undefined)
  }
}

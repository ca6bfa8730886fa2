import type { Gateway } from '../../gateway.ts'
import type { RespcastMethods } from '../handle.ts'

interface Started {
  readonly gateway: Gateway
  readonly methods: RespcastMethods
}

/** Takes calls to the upstream in a process without an HTTP server. It starts at the first of them. */
export class JobGateway {
  readonly #start: () => Promise<Started>
  readonly #calls = new Set<Promise<unknown>>()
  #started: Promise<Started> | undefined
  #stopping: Promise<void> | undefined

  constructor(start: () => Promise<Started>) {
    this.#start = start
  }

  call<Result>(run: (methods: RespcastMethods) => Result | Promise<Result>): Promise<Result> {
    const result = (this.#started ??= this.#start()).then(({ methods }) => run(methods))
    const end = (): boolean => this.#calls.delete(result)
    this.#calls.add(result)
    result.then(end, end)
    return result
  }

  /** Leaves the fleet after the calls in flight. It never rejects. */
  stop(): Promise<void> {
    return (this.#stopping ??= this.#stop())
  }

  async #stop(): Promise<void> {
    await Promise.allSettled(this.#calls)
    await this.#started?.then(({ gateway }) => gateway.stop()).catch(() => undefined)
  }
}

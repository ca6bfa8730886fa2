import { EventEmitter, once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Dice } from '../../support/model/dice.ts'
import { freePort } from '../../support/network/free-port.ts'

/** A payload that ends in one of these always fails in that way. */
export const BAD_ENDINGS = ['500', '502', '403', '422', 'reset']

/** A payload that begins so always passes, after its sender has had time to leave. */
export const LEAVING = 'leaving'

const PASSES = ['', '{}', '{"payload":null,"drop":false,"reject":null}', '{"Reject":null}']

/** A publish hook that is slow, fails or rejects at random, also for a repeat. */
export class ChaosHook {
  /** Emits the payload of each leaving sender. */
  readonly stored = new EventEmitter()
  readonly #dice: Dice
  readonly #server = createServer((request, response) => {
    json(request).then(
      (body) => this.#answer((body as { payload: string }).payload, response),
      () => response.destroy(),
    )
  })
  #port = 0
  #failure: string | undefined

  constructor(dice: Dice) {
    this.#dice = dice
  }

  /** @returns Its URL. */
  async start(): Promise<string> {
    this.#port ||= await freePort()
    await once(this.#server.listen(this.#port, '127.0.0.1'), 'listening')
    return `http://127.0.0.1:${this.#port}/`
  }

  stop(): void {
    this.#server.close().closeAllConnections()
  }

  /** Fails every call for a while. @param failure A status, or `refuse`. */
  async outage(failure: string, ms: number): Promise<void> {
    if (failure === 'refuse') this.stop()
    else this.#failure = failure
    await sleep(ms)
    this.#failure = undefined
    if (failure === 'refuse') await this.start()
  }

  async #answer(payload: string, response: ServerResponse): Promise<void> {
    if (payload.startsWith(LEAVING)) {
      this.stored.emit(payload)
      await sleep(50)
      return void response.end('{}')
    }
    const luck = this.#dice.below(30)
    await sleep(this.#dice.below(30))
    const failure =
      this.#failure ?? BAD_ENDINGS.find((one) => payload.endsWith(one)) ?? ['reset', '500'][luck]
    // By the payload, so that a retry cannot hide an answer that is misread.
    const body = luck === 2 ? '{"reject":"no"}' : PASSES[parseInt(payload.slice(1)) % PASSES.length]
    if (failure === 'reset') response.destroy()
    else if (failure) response.writeHead(Number(failure)).end()
    else response.writeHead(body ? 200 : 204).end(body)
  }
}

import { WebSocket } from 'ws'
import { UNPROCESSABLE } from '../../../shared/protocol/hook/health.ts'
import { adaptWebSocket } from '../../../web/client/connection/web-socket.ts'
import { connect, type RespcastClient, type RespcastError } from '../../../web/client/index.ts'
import { ENVIRONMENT } from '../../support/client/browser-client.ts'
import type { Dice } from '../../support/model/dice.ts'
import type { Published } from './checker.ts'
import { BAD_ENDINGS } from './hook.ts'
import type { Build, Wire } from './wire.ts'

export const PLAIN_CHANNEL = 'chat:plain'
export const HOOKED_CHANNEL = 'chat:hooked'
export const HISTORY_CHANNEL = 'chat:history'

/** A way to the gateways. */
export interface Route {
  readonly url: string
  readonly build?: Build
}

/** The time limit of some messages, which then give up in every state: queued, offline or in flight. */
const HURRIED_MS = 200

/** A page that publishes numbered messages with `retry`, without waiting for earlier ones. */
export class Publisher {
  readonly client: RespcastClient
  readonly published: Published[] = []
  readonly #number: number
  readonly #dice: Dice
  #isBursting = false

  /** @param routes Each connection takes the next one. */
  constructor(routes: readonly Route[], token: string, number: number, dice: Dice, wire: Wire) {
    this.#number = number
    this.#dice = dice
    let turn = number
    const openSocket: typeof ENVIRONMENT.openSocket = (_address, protocols, listener) => {
      const { url, build } = routes[turn++ % routes.length]
      const socket = new WebSocket(url, [...protocols], { perMessageDeflate: false })
      wire.tap(socket, build)
      return adaptWebSocket(socket, listener)
    }
    const options = { token, retry: true, handshakeTimeoutMs: 30_000 }
    this.client = connect(routes[0].url, options, { ...ENVIRONMENT, openSocket })
  }

  publish(): Promise<void> {
    const isHurried = this.#dice.oneIn(10)
    const channel = this.#dice.oneIn(3) ? HOOKED_CHANNEL : PLAIN_CHANNEL
    const isBad = channel === HOOKED_CHANNEL && this.#dice.oneIn(50)
    return this.#publish(channel, isHurried, isBad)
  }

  /** Publishes from 20 to `most` messages at once, unless the last burst is still pending. Hooked and other channels alternate in runs. */
  async burst(most: number): Promise<void> {
    if (this.#isBursting) return
    this.#isBursting = true
    const dice = this.#dice
    const length = 20 + dice.below(most - 19)
    const [hooked, others] = [dice.pick([0, 1, 1, 5]), dice.pick([1, 5, 30])]
    // A bad message stalls its outbox for seconds, so several would use up the time limit of the rest.
    const badAt = dice.oneIn(5) ? dice.below(length) : -1
    const hasHurried = dice.oneIn(3)
    await Promise.all(
      Array.from({ length }, (_, at) => {
        const isHooked = at === badAt || at % (others + hooked) >= others
        const channel = isHooked ? HOOKED_CHANNEL : dice.pick([PLAIN_CHANNEL, HISTORY_CHANNEL])
        return this.#publish(channel, hasHurried && dice.oneIn(10), at === badAt)
      }),
    )
    this.#isBursting = false
  }

  async #publish(channel: string, isHurried: boolean, isBad: boolean): Promise<void> {
    const serial = this.published.length
    const payload = `<${this.#number} ${serial}>${isBad ? this.#dice.pick(BAD_ENDINGS) : ''}`
    const message: Published = { payload, publisher: this.#number, serial, isHurried, isBad }
    this.published.push(message)
    try {
      await this.client.publish(channel, payload, isHurried ? { timeoutMs: HURRIED_MS } : {})
      message.outcome = 'resolved'
    } catch (error) {
      const { prefix, code, message: text, mayBePublished } = error as RespcastError
      message.outcome = {
        reason: text === UNPROCESSABLE ? 'UNPROCESSABLE' : (prefix ?? code),
        mayBePublished,
      }
    }
  }
}

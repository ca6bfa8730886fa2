import { WebSocket } from 'ws'
import { UNPROCESSABLE } from '../../../shared/hook-health.ts'
import { adaptWebSocket } from '../../../web/client/connection/web-socket.ts'
import { connect, type RespcastClient, type RespcastError } from '../../../web/client/index.ts'
import { ENVIRONMENT } from '../../support/browser-client.ts'
import type { Dice } from '../../support/dice.ts'
import type { Published } from './checker.ts'
import { BAD_ENDINGS } from './hook.ts'

export const PLAIN_CHANNEL = 'chat:plain'
export const HOOKED_CHANNEL = 'chat:hooked'

/** The time limit of some messages, which then give up in every state: queued, offline or in flight. */
const HURRIED_MS = 200

/** A page that publishes numbered messages with `retry`, without waiting for earlier ones. */
export class Publisher {
  readonly client: RespcastClient
  readonly published: Published[] = []
  readonly #number: number
  readonly #dice: Dice

  /** @param sending Called with the payload of each attempt. */
  constructor(
    url: string,
    token: string,
    number: number,
    dice: Dice,
    sending: (payload: string) => void,
  ) {
    this.#number = number
    this.#dice = dice
    const openSocket: typeof ENVIRONMENT.openSocket = (address, protocols, listener) => {
      const socket = new WebSocket(address, [...protocols], { perMessageDeflate: false })
      const send = socket.send.bind(socket)
      socket.send = (bytes: Uint8Array) => {
        for (const [payload] of Buffer.from(bytes)
          .toString()
          .matchAll(/<\d+ \d+>/g))
          sending(payload)
        send(bytes)
      }
      return adaptWebSocket(socket, listener)
    }
    const options = { token, retry: true, handshakeTimeoutMs: 30_000 }
    this.client = connect(url, options, { ...ENVIRONMENT, openSocket })
  }

  async publish(): Promise<void> {
    const serial = this.published.length
    const isHurried = this.#dice.oneIn(10)
    const channel = this.#dice.oneIn(3) ? HOOKED_CHANNEL : PLAIN_CHANNEL
    const isBad = channel === HOOKED_CHANNEL && this.#dice.oneIn(50)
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

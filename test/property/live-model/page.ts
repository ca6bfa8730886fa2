import { connect } from '../../../web/client/index.ts'
import { clock, sleep } from '../../support/client/site.ts'
import { VIEWS } from './views.ts'

/** One tab, with one list. */
export class Page {
  isOffline = false
  isHidden = false
  /** Its requests for tokens and for rows. */
  requests = 0
  #application
  #dice
  #sockets = new Set()
  #wakers = new Set()

  constructor(application, dice, user, kind) {
    Object.assign(this, { user, kind })
    this.#application = application
    this.#dice = dice
    this.client = connect(
      'ws://test/ws',
      { authorize: ({ reason: _reason, signal, ...body }) => this.#token(body, signal) },
      {
        clock,
        random: dice.unit,
        isOffline: () => false,
        isHidden: () => this.isHidden,
        onWake: (wake) => (this.#wakers.add(wake), () => this.#wakers.delete(wake)),
        openSocket: (_url, protocols, listener) => this.#socket(protocols, listener),
      },
    )
    for (const event of ['error', 'denied']) this.client.on(event, () => undefined)
    this.view = VIEWS[kind](this, dice, (read) => application.render(read))
  }

  setHidden(isHidden) {
    this.isHidden = isHidden
    for (const wake of [...this.#wakers]) wake()
  }

  setOffline(isOffline) {
    this.isOffline = isOffline
    if (isOffline) for (const cut of this.#sockets) cut()
  }

  /** @param channel Names a list that may be cached. */
  request(read, channel = '') {
    return this.#fetch((instance) => this.#application.query(instance, this, read, channel))
  }

  async #token(body, signal) {
    const { status, text } = await this.#fetch(({ site }) => site.post(this.user, body, signal))
    if (status !== 200) throw new Error(`status ${status}`)
    return text
  }

  async #fetch(serve) {
    this.requests++
    await sleep(this.#dice.below(40))
    const instance = this.isOffline ? undefined : this.#application.pick()
    if (!instance) throw new Error('fetch failed')
    const { core } = instance
    const response = await serve(instance)
    await sleep(this.#dice.below(40))
    if (this.isOffline || instance.core !== core) throw new Error('fetch failed')
    return response
  }

  #socket(protocols, listener) {
    const instance = this.isOffline ? undefined : this.#application.pick()
    const socket = instance?.site.socket(protocols, listener) ?? { send() {}, close() {} }
    const cut = () => {
      this.#sockets.delete(cut)
      socket.close()
      listener.closed(1006, '')
    }
    this.#sockets.add(cut)
    if (!instance) setTimeout(cut, 10)
    return socket
  }
}

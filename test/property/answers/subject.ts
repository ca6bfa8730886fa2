import { USER } from '../../support/application/answer-host.ts'
import { Conversation } from './conversation.ts'
import { Network } from './network.ts'
import { Page } from './page.ts'

/** A chat over `RespcastChatTransport`. Two instances of the routes take its requests in turn. */
export class Subject extends Conversation {
  network
  #bed
  #wiring
  #routes
  #transport
  #limits
  #responded

  /** @param bed The `kit`, the server's `url`, a `token`, the `backend`, and `timers`. */
  constructor(bed, script, holdAt, wiring) {
    const { kit, backend } = bed
    super(kit, script, holdAt)
    this.#bed = bed
    this.#wiring = wiring
    this.#routes = Array.from({ length: 2 }, () =>
      kit.answerRoutes(backend, {
        user: () => USER,
        answer: async ({ messages, abortSignal }) =>
          this.model.answer(await kit.ai.convertToModelMessages(messages), abortSignal),
        load: () => this.load(),
        save: ({ messages }) => this.save(messages),
        waitUntil: (work) => this.background.push(work),
        onError() {},
      }),
    )
    this.open()
  }

  /** Loads a page with the stored messages. */
  open() {
    const { kit, url, token, timers } = this.#bed
    const { hasSetMessages, isWrapped } = this.#wiring
    this.network = new Network(kit, url, token)
    this.#limits = { timeoutMs: timers.newDelay(), offlineMs: timers.newDelay() }
    const setMessages = (update) => (page.chat.messages = update(page.chat.messages))
    const transport = new kit.RespcastChatTransport({
      ...this.#limits,
      ...(hasSetMessages && { setMessages }),
      client: this.network.client,
      api: 'http://application.test/api/chat',
      fetch: (address, init) => this.#fetch(new Request(address, init)),
    })
    // As `useChat` of SDK 6 does, this hides `resumeStreamIsReplay`.
    const wrapper = {
      sendMessages: (options) => transport.sendMessages(options),
      reconnectToStream: (options) => transport.reconnectToStream(options),
    }
    const page = new Page(kit, this.pageReplies, {
      id: this.id,
      messages: this.load(),
      transport: isWrapped ? wrapper : transport,
    })
    this.page = page
    this.#transport = transport
  }

  close() {
    this.network.client.close()
  }

  cancel() {
    return this.#transport.cancel(this.id)
  }

  /** Lets an outage last beyond `offlineMs`. */
  async expire() {
    this.#bed.timers.fire(this.#limits.timeoutMs)
    this.#bed.timers.fire(this.#limits.offlineMs)
    await this.page.idle()
  }

  nextResponse() {
    return new Promise((resolve) => (this.#responded = resolve))
  }

  async #fetch(request) {
    const response = await this.#routes.reverse()[0][request.method](request)
    this.#responded?.()
    return response
  }
}

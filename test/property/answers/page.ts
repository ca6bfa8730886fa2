import { setImmediate } from 'node:timers/promises'

/** The SDK's `Chat` with an application's client-side tools, and a user. */
export class Page {
  chat
  #replies
  #marks = new Map()

  /** @param replies Collects the id of each tool call that the page runs or its user replies to. */
  constructor({ ai, Chat }, replies, options) {
    this.#replies = replies
    this.chat = new Chat({
      ...options,
      sendAutomaticallyWhen: (state) =>
        ai.lastAssistantMessageIsCompleteWithToolCalls(state) ||
        ai.lastAssistantMessageIsCompleteWithApprovalResponses(state),
      onData: ({ data }) => this.#marks.get(data)?.(),
      onToolCall: ({ toolCall: { toolName, toolCallId } }) => {
        if (!toolName.startsWith('client')) return
        replies.push(toolCallId)
        const failure = { state: 'output-error', errorText: 'No permission' }
        const result = toolName === 'client' ? { output: 'Paris' } : failure
        void this.chat.addToolOutput({ toolCallId, ...result })
      },
    })
  }

  /** Waits until the page has every chunk of a held answer, by sending a transient one after them. */
  async catchUp(hold) {
    const data = crypto.randomUUID()
    const seen = new Promise((resolve) => this.#marks.set(data, resolve))
    hold.write({ type: 'data-mark', data, transient: true })
    await seen
    await setImmediate()
  }

  /** Waits until no request is in progress, automatic ones included. */
  async idle() {
    await setImmediate()
    while (this.chat.status === 'submitted' || this.chat.status === 'streaming') {
      await new Promise((resolve) => this.chat['~registerStatusCallback'](resolve))
      await setImmediate()
    }
  }

  /** Replies between requests, until nothing is open or the user `hasLeft`. */
  async attend(hasLeft = () => false) {
    do await this.idle()
    while (!hasLeft() && !this.chat.error && (await this.reply()))
  }

  /** Fills in the open forms, and decides on the open approvals. @returns Whether there were any. */
  async reply() {
    const { chat } = this
    const open = chat.lastMessage.parts.filter(
      ({ type, state }) =>
        state === (type === 'tool-form' ? 'input-available' : 'approval-requested'),
    )
    for (const { type, toolCallId, approval } of open) {
      this.#replies.push(toolCallId)
      const decision =
        type === 'tool-granted' ? { approved: true } : { approved: false, reason: 'No' }
      if (approval) await chat.addToolApprovalResponse({ id: approval.id, ...decision })
      else await chat.addToolOutput({ toolCallId, output: 'Filled in' })
    }
    return open.length > 0
  }
}

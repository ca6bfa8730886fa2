import { FOLLOW_UP, ScriptedModel } from './model.ts'

const HISTORY = [
  { id: 'earlier-question', role: 'user', parts: [{ type: 'text', text: 'Hello?' }] },
  { id: 'earlier-answer', role: 'assistant', parts: [{ type: 'text', text: 'Hello.' }] },
]

/** One chat of one run: what the two transports have in common. A subclass sets `page`, and has `cancel`. */
export class Conversation {
  id = crypto.randomUUID()
  model
  page
  pageReplies: string[] = []
  /** The backend's work after its responses. */
  background: Promise<unknown>[] = []
  #stored

  constructor(kit, script, holdAt) {
    this.model = new ScriptedModel(kit.ai, script, holdAt)
    this.save(script.hasHistory ? HISTORY : [])
  }

  load() {
    return JSON.parse(this.#stored)
  }

  save(messages) {
    this.#stored = JSON.stringify(messages)
  }

  /** Asks, and waits for the whole answer. */
  async ask(text = 'Why?', hasLeft) {
    void this.page.chat.sendMessage({ text })
    await this.page.attend(hasLeft)
  }

  /** Asks, and waits until the page shows the answer up to the point where it is held. */
  async askUntilHeld() {
    let hold
    void this.ask(undefined, () => hold)
    hold = await this.model.held
    await this.page.catchUp(hold)
    return hold
  }

  /** @returns The outcomes of a cancel and of the next question. */
  async cancelAndFollowUp() {
    await this.askUntilHeld()
    await this.cancel()
    const cancelled = await this.outcome()
    await this.ask(FOLLOW_UP.question)
    return { cancelled, followedUp: await this.outcome() }
  }

  /** Waits for the page and the backend. @returns What the runs must agree on, as JSON with numbered ids. */
  async outcome() {
    await this.page.idle()
    await Promise.all(this.background)
    const { messages: shown, status, error } = this.page.chat
    const { prompts, toolRuns } = this.model
    const stored = this.load()
    const pageReplies = this.pageReplies.toSorted()
    const outcome = { shown, stored, status, error: error?.message, prompts, toolRuns, pageReplies }
    // One numbering for both lists, so that an id that differs between the page and the storage shows.
    const ids = [...shown, ...stored].flatMap(({ id, parts }) => [
      id,
      ...parts.flatMap(({ approval }) => approval?.id ?? []),
    ])
    return JSON.parse(JSON.stringify(outcome), (_, value) =>
      ids.includes(value) ? `id-${ids.indexOf(value)}` : value,
    )
  }
}

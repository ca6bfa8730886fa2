import { publishText, recoveredText } from '../bindings/store/error-text.ts'
import type { ConnectionState } from '../client/index.ts'
import { byId } from './dom.ts'

/** The outcome of the last publish. A failure is a sentence, with the error itself as its tooltip. */
export class PublishResult {
  readonly #element = byId('publish-result', HTMLParagraphElement)
  #error: unknown

  show(text: string): void {
    this.#error = undefined
    this.#element.textContent = text
    this.#element.title = ''
    delete this.#element.dataset['failed']
  }

  fail(error: unknown, state: ConnectionState): void {
    this.#error = error
    this.#element.textContent = publishText(error, state)
    this.#element.title = error instanceof Error ? error.message : ''
    this.#element.dataset['failed'] = ''
  }

  /** Stops naming an outage or a mute that has ended. */
  recover(): void {
    if (this.#error !== undefined) this.#element.textContent = recoveredText(this.#error)
  }
}

import type { ClientEvents } from './types.ts'

/** A listener and its event. The same function may be added twice and removed once. */
type Registration = readonly [
  name: keyof ClientEvents,
  listener: (argument: never) => void,
  isPassive?: boolean,
]

/** The events of a client. Each of its parts emits its own. */
export class Emitter {
  readonly #listeners = new Set<Registration>()
  readonly #handles: ((error: unknown) => boolean | undefined) | undefined

  /** @param handles May take an error that would be uncaught. */
  constructor(handles?: (error: unknown) => boolean | undefined) {
    this.#handles = handles
  }

  /**
   * Calls `listener` for each event of that name. A passive listener does not count as handling the event.
   *
   * @returns A function that removes the listener.
   */
  on<Name extends keyof ClientEvents>(
    ...registration: [
      name: Name,
      listener: (argument: ClientEvents[Name]) => void,
      isPassive?: boolean,
    ]
  ): () => void {
    this.#listeners.add(registration)
    return () => void this.#listeners.delete(registration)
  }

  /**
   * Calls the listeners in the order in which they were added. One that throws does not stop the others.
   *
   * @returns True if a listener handled the event.
   */
  emit<Name extends keyof ClientEvents>(name: Name, argument: ClientEvents[Name]): boolean {
    let isHeard = false
    for (const [event, listener, isPassive] of this.#listeners) {
      if (event !== name) continue
      isHeard ||= !isPassive
      try {
        listener(argument as never)
      } catch (error) {
        if (name === 'error') rethrow(error)
        else this.failed(error)
      }
    }
    return isHeard
  }

  /** Runs code of the application. @returns Undefined if it throws; the error is emitted. */
  guard<Result>(callback: () => Result): Result | undefined {
    try {
      return callback()
    } catch (error) {
      this.failed(error)
      return undefined
    }
  }

  /** Emits an error that is not the application's own. Without a listener it is printed. */
  report(error: unknown): void {
    if (!this.emit('error', error)) console.error(error)
  }

  /** Emits an error. Without a listener it becomes an uncaught error. */
  failed(error: unknown): void {
    if (!this.emit('error', error) && !this.#handles?.(error)) rethrow(error)
  }
}

function rethrow(error: unknown): void {
  queueMicrotask(() => {
    throw error
  })
}

/** What the bindings need of a store. */
export interface Store<State> {
  /** Adds a listener. @returns A function that removes it. */
  readonly subscribe: (listener: () => void) => () => void
  /** The same object until the state changes. */
  readonly snapshot: () => State
}

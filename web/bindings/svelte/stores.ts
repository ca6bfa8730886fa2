/**
 * A store of Svelte that can be read.
 *
 * @see https://svelte.dev/docs/svelte/stores#Store-contract
 */
export interface ReadableStore<Value> {
  /** Calls `run` at once and at each change. @returns Ends that. */
  subscribe(run: (value: Value) => void): () => void
}

export type MaybeStore<Value> = Value | ReadableStore<Value>

export function isStore<Value>(input: MaybeStore<Value>): input is ReadableStore<Value> {
  const members = Object(input) as Record<string, unknown>
  // A client has a `subscribe` too.
  return typeof members['subscribe'] === 'function' && !('state' in members && 'on' in members)
}

/** Calls `run` with the value, and at each change. @returns A function that ends that. */
export function watch<Value>(input: MaybeStore<Value>, run: (value: Value) => void): () => void {
  if (isStore(input)) return input.subscribe(run)
  run(input)
  return () => undefined
}

export function valueOf<Value>(input: MaybeStore<Value>): Value {
  let current!: Value
  watch(input, (value) => void (current = value))()
  return current
}

/** Svelte subscribes to stores while it renders on a server, too. */
export function isOnServer(): boolean {
  return !('window' in globalThis)
}

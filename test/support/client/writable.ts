/** A writable store of Svelte. `starts` counts how often it got a first subscriber, which runs its start function in Svelte. */
export function writable<Value>(value: Value) {
  const runs = new Set<(value: Value) => void>()
  const store = {
    runs,
    starts: 0,
    set(next: Value): void {
      value = next
      for (const run of runs) run(value)
    },
    subscribe(run: (value: Value) => void): () => void {
      if (runs.size === 0) store.starts++
      runs.add(run)
      run(value)
      return () => void runs.delete(run)
    },
  }
  return store
}

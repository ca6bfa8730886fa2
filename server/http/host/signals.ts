const SIGNALS = ['SIGINT', 'SIGTERM'] as const

/** Of all instances of the plugin, which must not mistake each other's listeners for the application's. */
const stops = new Set<() => Promise<void>>()

/**
 * Runs `stop` before a signal ends a process that has no listener for it.
 *
 * @returns A function that undoes this.
 */
export function beforeUnhandledSignal(stop: () => Promise<void>): () => void {
  // First and once, so that it sees the application's listeners and they do not see it.
  if (stops.size === 0) for (const signal of SIGNALS) process.prependOnceListener(signal, onSignal)
  stops.add(stop)
  return () => {
    stops.delete(stop)
    if (stops.size === 0) for (const signal of SIGNALS) process.off(signal, onSignal)
  }
}

function onSignal(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) > 0) return
  // npm and the terminal both deliver one Ctrl-C.
  const ignore = (): void => {}
  process.once(signal, ignore)
  void Promise.allSettled(Array.from(stops, (stop) => stop())).then(() => {
    process.off(signal, ignore)
    process.kill(process.pid, signal)
    // PID 1 ignores a signal that has no listener.
    process.exit(signal === 'SIGINT' ? 130 : 143)
  })
}

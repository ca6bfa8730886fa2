import { constants } from 'node:os'
import { sleep } from '../../../foundation/base/clock.ts'

/** The application expects the signal to end it, so a stop that hangs must not prevent that. */
const STOP_MS = 4_500

const IS_WINDOWS = process.platform === 'win32'

/** nodemon restarts with SIGUSR2. */
const SIGNALS = ['SIGHUP', 'SIGINT', 'SIGTERM', IS_WINDOWS ? 'SIGBREAK' : 'SIGUSR2'] as const

/** Of all instances of the plugin, which must not mistake each other's listeners for the application's. */
const stops = new Set<() => Promise<void>>()

let isEnding = false

/**
 * Runs `stop` before a signal ends a process that has no listener for it.
 *
 * @returns A function that undoes this.
 */
export function beforeUnhandledSignal(stop: () => Promise<void>): () => void {
  if (stops.size === 0) {
    for (const signal of SIGNALS) process.prependListener(signal, onSignal)
    const emitter: NodeJS.EventEmitter = process
    // Before Node.js restores the default action, which a signal that a parent process repeats would meet.
    emitter.prependListener('removeListener', onRemoved)
  }
  stops.add(stop)
  return () => {
    stops.delete(stop)
    if (stops.size === 0) stopListening()
  }
}

function stopListening(): void {
  process.off('removeListener', onRemoved)
  for (const signal of SIGNALS) process.off(signal, onSignal)
}

/** A `once` listener leaves a repeated signal unhandled, and signal-exit removes its listener to raise the signal again. */
function onRemoved(event: string | symbol): void {
  const signal = SIGNALS.find((name) => name === event)
  if (signal && process.listenerCount(signal) === 0) process.prependListener(signal, onSignal)
}

function onSignal(signal: NodeJS.Signals): void {
  // Another listener may also act only if it is alone, so this one steps aside.
  if (process.listenerCount(signal) > 1) return void process.off(signal, onSignal)
  if (isEnding) return
  isEnding = true
  const stopped = Promise.allSettled(Array.from(stops, (stop) => stop()))
  void Promise.race([stopped, sleep(STOP_MS)]).then(() => {
    stopListening()
    // Windows cannot raise a signal.
    if (!IS_WINDOWS) process.kill(process.pid, signal)
    // PID 1 ignores a signal that has no listener.
    process.exit(128 + constants.signals[signal])
  })
}

// @ts-check
// npm runs a script with `sh -c`, and forwards SIGINT and SIGTERM to that child. The effect depends on the shell:
//
// - bash replaces itself with the command, so Ctrl-C arrives twice: from the terminal and from npm.
// - Debian's dash stays in between and forwards nothing. SIGTERM kills it, which would orphan the program. It holds SIGINT back until
//   the command has ended, so a SIGINT that is sent to npm alone has no effect.

/** The same signal within this time is npm's copy. */
const DUPLICATE_MS = 1_000

const PARENT_POLL_MS = 200

/**
 * Hides npm's copy of a signal from the listeners of this process. The server would take it for the second signal, which skips the
 * drain. Call it before any listener is added: Node.js binds `process.emit` to a signal at that moment.
 *
 * @returns {() => boolean} Reports whether SIGINT or SIGTERM has arrived.
 */
export function ignoreDuplicateSignals() {
  /** @type {NodeJS.EventEmitter} */
  const emitter = process
  const emit = emitter.emit.bind(process)
  /** @type {Map<string, number>} */
  const arrivedMs = new Map()
  emitter.emit = (event, ...args) => {
    if (event === 'SIGINT' || event === 'SIGTERM') {
      const nowMs = performance.now()
      if (nowMs - (arrivedMs.get(event) ?? -Infinity) < DUPLICATE_MS) return true
      arrivedMs.set(event, nowMs)
    }
    return emit(event, ...args)
  }
  return () => arrivedMs.size > 0
}

/**
 * Sends SIGTERM to this process when its parent has ended. Windows keeps the ID of a dead parent, so this has no effect there.
 *
 * @param {() => boolean} isStopping A signal to the process group also ends the parent, and must count only once.
 */
export function stopWithParent(isStopping) {
  const parent = process.ppid
  const timer = setInterval(() => {
    if (process.ppid === parent) return
    clearInterval(timer)
    if (!isStopping()) process.kill(process.pid, 'SIGTERM')
  }, PARENT_POLL_MS).unref()
}

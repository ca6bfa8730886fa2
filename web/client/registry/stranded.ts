import type { RespcastError } from '../errors.ts'
import type { Handle } from './handle.ts'
import type { Entry } from './phases.ts'

/** A subscription this soon after a sign-in is taken for the page's reaction to it. Milliseconds. */
const SIGN_IN_MS = 3000

/**
 * The handles that a denied login ended. They start again once the client is online, unless the application waited for them.
 *
 * A page may instead subscribe anew, at any time, and must not get each message twice. So such a repeat replaces the handle.
 */
export class Stranded<Held extends Handle> {
  readonly #ended = new Map<Held, { entry: Entry<Held>; error: RespcastError; isRepeated?: true }>()
  /** Those that a sign-in has started again. */
  readonly #restarted = new WeakMap<Held, { error: RespcastError; atMs: number }>()

  /** Their names, which the next token needs. */
  get entries(): Entry<Held>[] {
    return [...this.#ended].flatMap(([handle, { entry }]) => (handle.isUnattended ? entry : []))
  }

  add(handle: Held, entry: Entry<Held>, error: RespcastError): void {
    this.#ended.set(handle, { entry, error })
  }

  delete(handle: Held): void {
    this.#ended.delete(handle)
  }

  /** @param signInMs The time, unless the client has recovered by itself. */
  restart(signInMs: number | undefined): void {
    const ended = [...this.#ended]
    this.#ended.clear()
    for (const [handle, { error, isRepeated }] of ended) {
      if (!handle.isUnattended || (isRepeated && signInMs !== undefined)) continue
      if (signInMs !== undefined) this.#restarted.set(handle, { error, atMs: signInMs })
      handle.restart(true)
    }
  }

  /** Takes a handle that was added to an entry. Only a new one of the page's own can be a repeat. @param end Ends a restarted handle that it repeats. */
  joined(
    { id, handles }: Entry<Held>,
    handle: Held,
    { isDenied, nowMs }: { readonly isDenied: boolean; readonly nowMs: number },
    end: (other: Held, error: RespcastError) => void,
  ): void {
    if (handle.wasRestarted || handle.isBinding) return
    for (const [other, record] of this.#ended) {
      if (record.entry.id !== id) continue
      if (!isDenied) this.#ended.delete(other)
      else if (other.hasCodeOf(handle)) record.isRepeated = true
    }
    for (const other of handles) {
      const { error, atMs = 0 } = this.#restarted.get(other) ?? {}
      if (!error || !other.isUnattended || other.isChecked) continue
      // A page that has heard of the restart may rely on it.
      const isSoon = !other.hasStatusListener && (!other.wasReady || nowMs - atMs < SIGN_IN_MS)
      // Later, so that the caller can add its listeners first.
      queueMicrotask(() => {
        if (!handles.has(other) || !handles.has(handle) || !other.isUnattended) return
        // A page that subscribes whenever one has ended would do so again.
        other.isMuted = other.hasCodeOf(handle)
        if ((isSoon && !other.isChecked) || other.isMuted) end(other, error)
      })
    }
  }
}

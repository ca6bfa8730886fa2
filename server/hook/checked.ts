import type { Verdict } from './verdict.ts'

const MAX_VERDICTS = 256
/** The client's default time limit for a message. */
const KEEP_MS = 120_000

/** The verdicts of XCHECK, which wait for their XPUBLISH so that the hook sees the message once. Without one, it is asked again. */
export class CheckedVerdicts {
  /** Oldest first. */
  readonly #entries = new Map<string, { readonly verdict: Verdict; readonly endMs: number }>()

  add(key: string, verdict: Verdict, nowMs: number): void {
    this.#entries.delete(key)
    this.#entries.set(key, { verdict, endMs: nowMs + KEEP_MS })
  }

  /** @param keyOf Not called while there are none. */
  take(keyOf: () => string, nowMs: number): Verdict | undefined {
    for (const [key, { endMs }] of this.#entries) {
      if (endMs > nowMs && this.#entries.size < MAX_VERDICTS) break
      this.#entries.delete(key)
    }
    if (this.#entries.size === 0) return undefined
    const key = keyOf()
    const verdict = this.#entries.get(key)?.verdict
    this.#entries.delete(key)
    return verdict
  }
}

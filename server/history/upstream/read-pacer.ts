import type { Clock } from '../../foundation/base/clock.ts'
import type { DataLink } from '../../fleet/upstream/data-link.ts'

/** More than this could fill the TCP window during a pause, which would limit the throughput. */
const BACKLOG_BYTES = 49_152
/** About what RESP and the pattern add to a message. */
const FRAMING_BYTES = 64

interface ReadPacerParts {
  readonly atEndOfTurn: (callback: () => void) => void
  readonly clock: Clock
  readonly link: Pick<DataLink, 'pause' | 'resume'>
  readonly maxPauseMs: () => number
}

/**
 * Pauses a link after each read, so that messages collect in the socket: waking the process costs as much as many messages. The pause
 * grows by a millisecond with each small read, and a backlog halves it.
 */
export class ReadPacer {
  readonly #parts: ReadPacerParts
  /** In this event-loop iteration. */
  #bytes = 0
  #pauseMs = 0

  constructor(parts: ReadPacerParts) {
    this.#parts = parts
  }

  noteMessage(bytes: number): void {
    if (this.#bytes === 0) this.#parts.atEndOfTurn(() => this.#pause())
    this.#bytes += bytes + FRAMING_BYTES
  }

  #pause(): void {
    const { clock, link, maxPauseMs } = this.#parts
    const wantedMs = this.#bytes < BACKLOG_BYTES ? this.#pauseMs + 1 : this.#pauseMs >> 1
    this.#pauseMs = Math.min(wantedMs, maxPauseMs())
    this.#bytes = 0
    if (this.#pauseMs === 0) return
    link.pause()
    clock.after(this.#pauseMs, () => link.resume())
  }
}

import { monotonicMs } from '../../../shared/base/clock.ts'
import type { OperationMethods } from '../../../shared/operations/methods.ts'
import type { KeptMessage } from '../../../shared/operations/reading.ts'
import { parseJsonObject } from '../../../shared/token/text.ts'
import type { Outcome, Running } from '../../../shared/protocol/answers/protocol.ts'
import { comparePositions } from '../../../shared/protocol/position-text.ts'
import type { StreamHandle } from '../../../shared/protocol/stream/handle.ts'
import type { StreamTarget } from '../stream/target.ts'
import { sendFrame } from '../stream/target.ts'
import { hasChanged } from './changes.ts'

/** The result of `createBackend` or `attach`, or `app.respcast`. */
export type AnswerBackend = StreamTarget & Pick<OperationMethods, 'history' | 'read'>

/** One call of the model, with its stream. Every entry repeats all of it, so the log survives the loss of older entries. */
export type Entry = StreamHandle &
  Pick<Running, 'continues'> &
  (Outcome | { readonly state: 'claimed' | 'running' }) & {
    /** That of its question. */
    readonly key: string
    /** The channel of the latest run that its request saw. */
    readonly after: string | undefined
    /** The position of its first entry, which orders the runs. */
    readonly since?: string
  }

/** The latest entry of a run. */
export type Run = Entry & {
  readonly since: string
  /** The position of the entry. */
  readonly heartbeat: string
  /** A cancel followed its start, perhaps after its end. */
  readonly isCancelled: boolean
}

/** The log at one position. */
export interface View {
  /** Oldest first. Each replaces those before it. */
  readonly runs: readonly Run[]
  /** The position of the latest cancel. */
  readonly cancel: string | undefined
  readonly position: string
}

/** Reports whether a run may still write to the storage. */
export function isActive({ state }: Entry): boolean {
  return state === 'claimed' || state === 'running'
}

/** Reports whether two runs come from simultaneous requests for the same answer. Only the first counts. */
export function isRival(a: Entry, b: Entry): boolean {
  return a.key === b.key && a.after === b.after
}

/** The starts, ends and cancels of a chat's answers, in a channel with history. Its order decides every race between backend processes. */
export class ChatLog {
  readonly #backend: AnswerBackend
  readonly #channel: string

  constructor(backend: AnswerBackend, channel: string) {
    this.#backend = backend
    this.#channel = channel
  }

  async read(signal?: AbortSignal): Promise<View> {
    const { messages, position } = await this.#backend.history(this.#channel, { signal })
    return { ...fold(messages.toReversed()), position }
  }

  /** Returns the first view that passes a test, or the last one when the time is over. */
  async until(
    view: View,
    test: (view: View) => boolean,
    limitMs: number,
    signal?: AbortSignal,
  ): Promise<View> {
    const endMs = monotonicMs() + limitMs
    while (!test(view) && monotonicMs() < endMs) {
      const waitMs = Math.max(Math.ceil(endMs - monotonicMs()), 1)
      if (await hasChanged(this.#backend, this.#channel, view.position, waitMs, signal))
        view = await this.read(signal)
    }
    return view
  }

  async write(entry: Entry): Promise<void> {
    await this.#backend.publish(this.#channel, JSON.stringify(entry))
  }

  /** Waits out a restart of the server, as the run's stream does. */
  async writeEnd(entry: Entry): Promise<void> {
    await sendFrame(this.#backend, this.#channel, JSON.stringify(entry))
  }

  /** Cancels the runs that have started, also one whose entries were lost. */
  async cancel(): Promise<void> {
    await this.#backend.publish(this.#channel, JSON.stringify({ cancel: true }))
  }
}

/** Reports whether a position exists and follows another. */
export function isAfter(position: string | undefined, other: string): boolean {
  return position !== undefined && comparePositions(position, other) > 0
}

function fold(messages: readonly KeptMessage[]): Omit<View, 'position'> {
  const latest = new Map<string, Entry & Pick<Run, 'since' | 'heartbeat'>>()
  let cancel: string | undefined
  for (const { payload, position } of messages) {
    const fields = parseJsonObject(payload)
    if (fields?.['cancel']) cancel = position
    if (typeof fields?.['key'] !== 'string') continue
    const entry = fields as unknown as Entry
    const known = latest.get(entry.channel)
    // A retried heartbeat can follow the end.
    if (known && !isActive(known) && isActive(entry)) continue
    const since = known?.since ?? entry.since ?? position
    latest.set(entry.channel, { ...entry, since, heartbeat: position })
  }
  const runs = [...latest.values()]
    .sort((a, b) => comparePositions(a.since, b.since))
    .filter((run, at, all) => all.findIndex((other) => isRival(run, other)) === at)
    .map((run) => ({ ...run, isCancelled: isAfter(cancel, run.since) }))
  return { runs, cancel }
}

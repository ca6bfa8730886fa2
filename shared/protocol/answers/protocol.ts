// What the routes of `respcast/answers` tell the transport. Hand-written routes respond with a bare handle.

import type { UIMessage } from 'ai'
import type { StreamHandle } from '../stream/handle.ts'

/** An answer that is being produced. */
export interface Running extends StreamHandle {
  readonly state: 'running'
  /** After a tool result or an approval: the message, and how many of its parts precede the stream. */
  readonly continues?: { readonly id: string; readonly parts: number } | undefined
  /** For a new question: the ids of the stored messages, by which a page sees that it is stale. */
  readonly ids?: readonly string[] | undefined
  /** Changes every few seconds while the producer is alive. */
  readonly heartbeat?: string | undefined
}

/** How an answer ended. */
export type Outcome =
  | { readonly state: 'finished' | 'cancelled' }
  | { readonly state: 'failed'; readonly error: string }

/** The response to a start. */
export type Started = Running | { readonly state: 'cancelled' }

/** The response to a resume. A chat is `idle` if the history has no answer of it. */
export type ChatState = (Running | Outcome | { readonly state: 'idle' }) & {
  readonly messages: UIMessage[]
}

/** Marks these responses, because a hand-written route may add any field to its handle. */
export const MARK = { answerRoutes: 1 } as const

/** The field that marks a request whose `messages` leave out what the backend has stored. */
export const PARTIAL = 'respcastPartial'

/** Reports whether a response is from `respcast/answers`. */
export function isMarked(value: unknown): boolean {
  return (value as Partial<typeof MARK> | null)?.answerRoutes === MARK.answerRoutes
}

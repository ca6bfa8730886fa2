import type { UIMessage, UIMessageChunk } from 'ai'
import { sleep } from '../../../shared/base/clock.ts'
import { chunkOf, identifier } from '../../../shared/protocol/answers/chunks.ts'
import { cancellation } from '../../../shared/protocol/answers/errors.ts'
import { PARTIAL } from '../../../shared/protocol/answers/protocol.ts'
import type { Outcome } from '../../../shared/protocol/answers/protocol.ts'
import { inTime } from '../../../shared/base/in-time.ts'
import type { ChunkQueue } from '../../../shared/protocol/stream/chunk-queue.ts'
import { asJson } from './application.ts'
import type { Application } from './application.ts'
import { isActive, isAfter } from './chat-log.ts'
import type { ChatLog, Entry, View } from './chat-log.ts'
import { forModel, messageOf, withAnswer } from './conversation.ts'
import type { Question } from './question.ts'
import { Rejection } from './rejection.ts'

const HEARTBEAT_MS = 5000
const RETRY_MS = 250

/** The SDK's text for an error whose details the page must not see. */
export const FAILURE = 'An error occurred.'

/** A run that has won its chat, and has stored its question. */
export interface Job {
  readonly application: Application
  readonly log: ChatLog
  readonly view: View
  readonly entry: Entry & { readonly since: string }
  readonly question: Question
  readonly request: unknown
  /** The stored messages without and with the question. */
  readonly before: readonly UIMessage[]
  readonly messages: readonly UIMessage[]
  readonly output: ChunkQueue<UIMessageChunk>
  /** The `done` of the output's stream. */
  readonly published: Promise<void>
}

/** Calls the model, streams its answer and stores it. It never rejects. */
export async function produce(job: Job): Promise<void> {
  const { application, log, entry, output } = job
  const [model, watching] = [new AbortController(), new AbortController()]
  const cancelled = cancellation()
  const fail = (error: unknown): void => {
    application.report(error)
    model.abort(error)
  }
  const published = job.published.catch(fail)
  let outcome: Outcome | undefined
  watch(job, () => outcome ?? model.abort(cancelled), watching.signal).catch(fail)

  const chunks: UIMessageChunk[] = []
  let isRejected = false
  try {
    outcome = await generate(job, chunks, model.signal)
  } catch (error) {
    isRejected = error instanceof Rejection
    if (!isRejected && !model.signal.aborted) application.report(error)
    outcome =
      model.signal.reason === cancelled
        ? { state: 'cancelled' }
        : { state: 'failed', error: error instanceof Rejection ? error.message : FAILURE }
  }
  // `streamText` continues without a reader.
  if (outcome.state !== 'finished') model.abort(cancelled)

  try {
    await (isRejected ? application.save(job.before) : store(job, chunks))
  } catch (error) {
    application.report(error)
    outcome = { state: 'failed', error: 'The answer could not be saved.' }
  }
  // Pages see the end last, so that their next request finds the answer stored and the chat free.
  await log.writeEnd({ ...entry, ...outcome }).catch((error: unknown) => application.report(error))
  finish(output, outcome)
  await published
  // The end has usually woken the long poll by now. Aborting one closes its connection.
  watching.abort()
}

/** Ends the stream of a run. */
export function finish(output: ChunkQueue<UIMessageChunk>, outcome: Outcome): void {
  if (outcome.state === 'failed') output.push([{ type: 'error', errorText: outcome.error }])
  if (outcome.state === 'cancelled') output.push([{ type: 'abort' }])
  output.end(undefined)
}

/** Ends at once when the signal aborts, even if the application or a tool ignores it. */
async function generate(
  { application, messages, output, question, request }: Job,
  chunks: UIMessageChunk[],
  abortSignal: AbortSignal,
): Promise<Outcome> {
  const { continued } = question
  const { [PARTIAL]: isPartial, ...posted } = question.body
  const body = isPartial ? { ...posted, messages: asJson(messages) } : question.body
  const withId = identifier(crypto.randomUUID())
  if (continued) withId({ type: 'start', messageId: continued.id })
  abortSignal.throwIfAborted()
  const answering = application.answer({ messages: forModel(messages), abortSignal, body, request })
  // The loop below reports the first error.
  const release = (): void => void answering.then((each) => each.cancel()).catch(() => undefined)
  abortSignal.addEventListener('abort', release)
  const reader = await inTime(answering, abortSignal)
  for (;;) {
    abortSignal.throwIfAborted()
    const { done, value } = await inTime(reader.read(), abortSignal)
    abortSignal.throwIfAborted()
    if (done) return { state: 'finished' }
    const chunk = asJson(chunkOf(value))
    if (chunk.type === 'abort') return { state: 'cancelled' }
    // A page reads no further either.
    if (chunk.type === 'error') return { state: 'failed', error: chunk.errorText }
    const identified = withId(chunk)
    chunks.push(...identified)
    output.push(identified)
  }
}

async function store(job: Job, chunks: readonly UIMessageChunk[]): Promise<void> {
  const { application, messages, question } = job
  const anchor = messages.at(-1) as UIMessage
  const continued = question.continued && anchor
  const answer = await messageOf(chunks, continued, (error) => application.report(error))
  if (!answer) return
  const chat = withAnswer(await application.load(), anchor, answer)
  if (chat) return application.save(chat)
  throw new Error(
    'The question is not in the result of load. The chat was deleted, or load does not return what save stored, with the same ids',
  )
}

/** Stops the model at a cancel or a later run, and repeats the run's entry so that the log keeps it. */
async function watch(
  { log, entry, view }: Job,
  stop: () => void,
  signal: AbortSignal,
): Promise<void> {
  const isOver = ({ cancel, runs }: View): boolean =>
    isAfter(cancel, entry.since) || isAfter(runs.at(-1)?.since, entry.since)
  const ownIn = ({ runs }: View): Entry | undefined =>
    runs.find((run) => run.channel === entry.channel)
  const isWatched = (next: View): boolean => !isOver(next) && isActive(ownIn(next) ?? entry)
  while (!signal.aborted && isWatched(view)) {
    try {
      const wasKept = ownIn(view) !== undefined
      const needsAction = (next: View): boolean => !isWatched(next) || (wasKept && !ownIn(next))
      view = await log.until(view, needsAction, HEARTBEAT_MS, signal)
      if (isWatched(view)) await log.write(entry)
    } catch (error) {
      // The answer could never be cancelled. An outage that lasts fails the stream instead.
      if ((error as { code?: unknown }).code === 'NOPERM') throw error
      await sleep(RETRY_MS, signal)
    }
  }
  if (isOver(view)) stop()
}

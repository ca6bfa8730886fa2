import type { UIMessageChunk } from 'ai'
import { continuesByItself } from '../../../shared/protocol/answers/parts.ts'
import type { ChatState, Running, Started } from '../../../shared/protocol/answers/protocol.ts'
import { ChunkQueue } from '../../../shared/protocol/stream/chunk-queue.ts'
import { publishStream } from '../stream/publish-stream.ts'
import type { Application } from './application.ts'
import { checkAdded } from './body-limits.ts'
import { prefixOf } from './channels.ts'
import { isActive, isAfter, isRival } from './chat-log.ts'
import type { AnswerBackend, ChatLog, Entry, Run, View } from './chat-log.ts'
import { withQuestion } from './conversation.ts'
import { FAILURE, finish, produce } from './producer.ts'
import type { Question } from './question.ts'
import { outdated, Rejection } from './rejection.ts'

/** The time for another process to store its messages. After that, it counts as crashed. */
const HANDOVER_MS = 5000

/** One request for one user's chat. */
export interface Call {
  readonly backend: AnswerBackend
  readonly application: Application
  readonly log: ChatLog
  readonly user: string
  readonly request: unknown
  readonly maxValues: number
  /** Takes work that outlives the response. It must not reject. */
  readonly background: (work: Promise<void>) => void
}

/** Starts an answer, or finds the one that an equal request has started. @throws {Rejection} */
export async function start(call: Call, question: Question): Promise<Started> {
  const { application, log } = call
  const { continued, key } = question
  // A page can reply to a tool call before the run that made it has ended.
  const isReady = ({ runs }: View): boolean =>
    !continued || runs.every((run) => !isActive(run)) || runs.some((run) => run.key === key)
  const view = await log.until(await log.read(), isReady, HANDOVER_MS)
  const equal = view.runs.findLast((run) => run.key === key)
  if (equal && equal.state !== 'failed') return runningOf(equal)
  const latest = view.runs.at(-1)
  if (continued && latest) {
    if (latest.isCancelled && continuesByItself(continued)) return { state: 'cancelled' }
    if (isActive(latest)) throw outdated()
  }
  // A request that is going to be rejected must not replace the running answer.
  const stored = await application.load()
  checkAdded(stored, withQuestion(stored, question), call.maxValues)

  const output = new ChunkQueue<UIMessageChunk>(undefined, () => undefined)
  const channel = `${prefixOf(call.user)}${crypto.randomUUID()}`
  const { position, done } = await publishStream(call.backend, channel, output.stream, {
    split: true,
  })
  // The producer reports its failure, if there is going to be one.
  const settled = done.catch(() => undefined)
  const claim: Entry = { channel, position, key, after: latest?.channel, state: 'claimed' }
  try {
    const [winner, claimed] = await compete(log, claim)
    if (winner.channel !== channel) {
      finish(output, { state: 'cancelled' })
      call.background(settled)
      return runningOf(winner)
    }
    const { since } = winner
    const isEarlier = (run: Run): boolean => isAfter(since, run.since)
    const current = await handOver(log, claimed, isEarlier)
    const isUnchanged = current.runs.findLast(isEarlier)?.heartbeat === latest?.heartbeat
    const before = isUnchanged ? stored : await application.load()
    const messages = withQuestion(before, question)
    await application.save(messages)

    const continues = continued && { id: continued.id, parts: messages.at(-1)?.parts.length ?? 0 }
    const entry = { ...claim, since, continues, state: 'running' } as const
    await log.write(entry)
    call.background(
      produce({
        ...call,
        view: current,
        entry,
        question,
        before,
        messages,
        output,
        published: done,
      }),
    )
    return { ...runningOf(entry), ids: continued ? undefined : messages.map(({ id }) => id) }
  } catch (error) {
    const text = error instanceof Rejection ? error.message : FAILURE
    const outcome = { state: 'failed', error: text } as const
    finish(output, outcome)
    // If this fails too, the next request takes the run for crashed.
    await log.write({ ...claim, ...outcome }).catch(() => undefined)
    call.background(settled)
    throw error
  }
}

/** Returns the stored messages and the state of the latest answer. Undefined for a new chat. */
export async function find({ application, log }: Call): Promise<ChatState | undefined> {
  const hasQuestion = ({ runs }: View): boolean => runs.at(-1)?.state !== 'claimed'
  // The log comes first: a run stores its messages before it reports a state.
  const run = (await log.until(await log.read(), hasQuestion, HANDOVER_MS)).runs.at(-1)
  const messages = await application.load()
  if (messages.length === 0) return undefined
  if (!run) return { messages, state: 'idle' }
  if (run.state === 'failed') return { messages, state: 'failed', error: run.error }
  if (isActive(run)) return { messages, ...runningOf(run), heartbeat: run.heartbeat }
  const isCancelled = run.isCancelled || run.state === 'cancelled'
  return { messages, state: isCancelled ? 'cancelled' : 'finished' }
}

/** Stops the chat's answer, and waits until its text so far is stored. */
export async function cancel({ log }: Call): Promise<void> {
  const view = await log.read()
  await log.cancel()
  const isRecorded = (next: View): boolean => isAfter(next.cancel, view.position)
  await handOver(log, await log.until(view, isRecorded, HANDOVER_MS), (run) => run.isCancelled)
}

/** Claims the chat. @returns The first of the equal claims, and the log that shows it. */
async function compete(log: ChatLog, claim: Entry): Promise<[Run, View]> {
  const winnerIn = ({ runs }: View): Run | undefined => runs.find((run) => isRival(run, claim))
  await log.write(claim)
  // Gateways record a message shortly after they have published it.
  const claimed = await log.until(await log.read(), (next) => Boolean(winnerIn(next)), HANDOVER_MS)
  const winner = winnerIn(claimed)
  if (winner) return [winner, claimed]
  throw new Error(
    'Respcast did not keep the start of an answer. Check the history rule for answer:*',
  )
}

/** Waits for some runs to end, and records the end of those whose process is gone. */
async function handOver(log: ChatLog, view: View, isDue: (run: Run) => boolean): Promise<View> {
  const lateIn = ({ runs }: View): Run[] => runs.filter((run) => isActive(run) && isDue(run))
  const last = await log.until(view, (next) => lateIn(next).length === 0, HANDOVER_MS)
  const late = lateIn(last)
  if (late.length === 0) return last
  await Promise.all(late.map((run) => log.write({ ...run, state: 'cancelled' })))
  return log.read()
}

function runningOf({ channel, position, continues }: Entry): Running {
  return { state: 'running', channel, position, continues }
}

import { monotonicMs, sleep } from '../../shared/base/clock.ts'
import { StreamError } from './stream/index.ts'
import { cancellation, disconnection, hasCode } from '../../shared/protocol/answers/errors.ts'
import { lastCalls } from '../../shared/protocol/answers/parts.ts'
import type { ChatState, Running } from '../../shared/protocol/answers/protocol.ts'
import { adopt } from './resume.ts'
import type { SetMessages } from './resume.ts'

const POLL_MS = 1000

/** What {@link recover} needs. */
export interface Recovery {
  readonly answer: Running
  /** The longest silence of the producer. */
  readonly timeoutMs: number | undefined
  readonly setMessages: SetMessages | undefined
  readonly fetchChat: (signal: AbortSignal) => Promise<ChatState | undefined>
}

/** Waits until an answer whose stream was lost is stored, and shows it. Any other error is thrown. */
export async function recover(
  { answer, timeoutMs = 15_000, setMessages, fetchChat }: Recovery,
  error: unknown,
  signal: AbortSignal,
): Promise<void> {
  if (hasCode(error, 'ERR_STREAM_DENIED') && error.channel !== undefined) {
    const hint =
      'Declare the channel answer:{owner}:{id}, or grant subscribe: [answerChannels(user)]'
    throw new StreamError(error.code, `${error.message}. ${hint}`, {
      cause: error,
      channel: error.channel,
    })
  }
  if (!setMessages || !hasCode(error, 'ERR_STREAM_GAP', 'ERR_STREAM_EXPIRED')) throw error
  let heartbeat: string | undefined
  for (let aliveMs = monotonicMs(); !signal.aborted && monotonicMs() - aliveMs < timeoutMs;) {
    // A failed request counts as silence.
    const chat = await fetchChat(signal).catch(() => undefined)
    if (chat && !signal.aborted && hasEnded(answer, chat)) return show(chat, setMessages)
    if (chat?.state === 'running' && chat.heartbeat !== heartbeat)
      [heartbeat, aliveMs] = [chat.heartbeat, monotonicMs()]
    await sleep(POLL_MS, signal)
  }
  // A producer that is alive would have stored the answer, whatever its history has lost.
  const reason = 'The answer was lost: its backend stopped, restarted or cannot be reached'
  throw new StreamError(error.code, reason, { cause: error })
}

function hasEnded({ continues }: Running, { state, messages }: ChatState): boolean {
  if (state !== 'idle') return state !== 'running'
  // After a crash of the server, a chat is idle until its producer has reconnected.
  const last = messages.at(-1)
  return last?.role === 'assistant' && last.parts.length > (continues?.parts ?? 0)
}

function show(chat: ChatState, setMessages: SetMessages): void {
  adopt(chat, setMessages)
  if (chat.state === 'cancelled') throw cancellation()
  if (chat.state === 'failed') throw new Error(chat.error)
  const last = chat.messages.at(-1)
  // Only a resume can run these tools.
  if (last && lastCalls(last).some(({ state }) => state === 'input-available'))
    throw disconnection('The answer was interrupted')
}

import { useEffect } from 'react'
import { sleep } from '../../../shared/base/clock.ts'
import { isMarked } from '../../../shared/protocol/answers/protocol.ts'
import type { ChatState } from '../../../shared/protocol/answers/protocol.ts'

/** Together they outlast a producer's heartbeat, which restores its entry at the latest. */
const DELAYS_MS = [250, 1000, 2000, 4000]

/** What {@link useLateAnswer} calls. Both must keep their identity between renders. */
export interface Lookup {
  readonly find: (signal: AbortSignal) => Promise<unknown>
  readonly resume: () => Promise<void>
}

/**
 * Resumes an answer that the page's first request missed: after a crash of the server, a chat is idle until its producer has reconnected.
 * It looks first, because a needless resume would undo the application's changes to the messages.
 *
 * @param question The id of the last message, if that is a question and the chat follows no answer.
 */
export function useLateAnswer(question: string | undefined, { find, resume }: Lookup): void {
  useEffect(() => {
    if (question === undefined) return
    const lookups = new AbortController()
    const { signal } = lookups
    void (async () => {
      let isWaiting = false
      for (const delayMs of DELAYS_MS) {
        await sleep(delayMs, signal)
        if (signal.aborted) return
        // A failed request is the first resume's to report and repeat.
        const response = await find(signal).catch(() => undefined)
        if (signal.aborted || !isMarked(response)) return
        const { state, messages } = response as ChatState
        const isLast = messages.at(-1)?.id === question
        // Without a wait, a stored answer may be one that the application has hidden.
        const isAnswered = isWaiting && messages.at(-2)?.id === question
        if (isAnswered || (isLast && state === 'running')) return resume()
        isWaiting = isLast && state === 'idle'
        if (!isWaiting) return
      }
    })()
    return () => lookups.abort()
  }, [question, find, resume])
}

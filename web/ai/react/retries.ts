import type { ChatTransport, UIMessage } from 'ai'
import { useEffect } from 'react'
import { sleep } from '../../../shared/base/clock.ts'
import { fullJitter } from '../../../shared/base/backoff.ts'
import { hasCode } from '../../../shared/protocol/answers/errors.ts'
import type { RespcastChatTransport } from '../index.ts'

const RETRY = { baseMs: 1000, maxMs: 10_000 }

/** Temporary failures of resumes. Resuming after a failed question would hide its error. */
const retriable = new WeakSet<object>()

/** Wraps a transport, so that {@link isDisconnection} knows its failed resumes. */
export function watched<Message extends UIMessage>(
  transport: RespcastChatTransport<Message>,
): ChatTransport<Message> {
  return {
    get resumeStreamIsReplay() {
      return transport.resumeStreamIsReplay
    },
    sendMessages: (request) => transport.sendMessages(request),
    reconnectToStream: (request) =>
      transport.reconnectToStream(request).catch((error: unknown) => {
        if (isOutage(error)) retriable.add(error)
        throw error
      }),
  }
}

/** Reports whether a request failed for a reason that passes. */
export function isOutage(error: unknown): error is Error {
  return hasCode(error, 'ERR_STREAM_REQUEST')
    ? (error.cause as Response).status > 500
    : error instanceof TypeError
}

/** Reports whether a resume can end a chat's error. The SDK itself resumes only when the page becomes visible. */
export function isDisconnection(error: Error | undefined): boolean {
  return error !== undefined && (retriable.has(error) || hasCode(error, 'ERR_STREAM_OFFLINE'))
}

/** Repeats an attempt with backoff while it is needed. */
export function useRetries(isNeeded: boolean, run: () => Promise<void>): void {
  useEffect(() => {
    if (!isNeeded) return
    const retries = new AbortController()
    void (async () => {
      for (let attempt = 0; ; attempt++) {
        await sleep(fullJitter(attempt, RETRY, Math.random), retries.signal)
        if (retries.signal.aborted) return
        await run()
      }
    })()
    return () => retries.abort()
  }, [isNeeded, run])
}

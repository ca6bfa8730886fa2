import type { UseChatHelpers } from '@ai-sdk/react'
import type { ChatTransport, UIMessage } from 'ai'
import { useEffect } from 'react'
import { sleep } from '../../shared/backend/clock.ts'
import { fullJitter } from '../../shared/backoff.ts'
import { hasCode } from '../ai/errors.ts'
import type { RespcastChatTransport } from '../ai/index.ts'

const RETRY = { baseMs: 1000, maxMs: 10_000 }

/** Temporary failures of resumes. Resuming after a failed question would hide its error. */
const retriable = new WeakSet<object>()

/** Wraps a transport, so that {@link useRetries} knows its failed resumes. */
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
        const isOutage =
          hasCode(error, 'ERR_STREAM_REQUEST') && (error.cause as Response).status > 500
        if (isOutage || error instanceof TypeError) retriable.add(error)
        throw error
      }),
  }
}

/** Resumes until an outage is over. The SDK itself resumes only when the page becomes visible. */
export function useRetries({
  error,
  resumeStream,
}: Pick<UseChatHelpers<UIMessage>, 'error' | 'resumeStream'>): void {
  const isDisconnected = error && (retriable.has(error) || hasCode(error, 'ERR_STREAM_OFFLINE'))
  useEffect(() => {
    if (!isDisconnected) return
    const retries = new AbortController()
    void (async () => {
      for (let attempt = 0; ; attempt++) {
        await sleep(fullJitter(attempt, RETRY, Math.random), retries.signal)
        if (retries.signal.aborted) return
        await resumeStream()
      }
    })()
    return () => retries.abort()
  }, [isDisconnected, resumeStream])
}

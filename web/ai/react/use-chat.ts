import { useChat } from '@ai-sdk/react'
import type { UseChatHelpers, UseChatOptions } from '@ai-sdk/react'
import type { UIMessage } from 'ai'
import { useCallback, useInsertionEffect, useMemo, useRef, useState } from 'react'
import { USER_HEADER } from '../../../shared/protocol/expected-user.ts'
import { RespcastChatTransport } from '../index.ts'
import type { RespcastChatTransportOptions } from '../index.ts'
import { useRespcast, useRespcastUser } from '../../bindings/react/index.ts'
import { Requests } from '../requests.ts'
import { useErrorText } from './error-text.ts'
import { inOrder } from './in-order.ts'
import { useLateAnswer } from './late-answer.ts'
import { isDisconnection, isOutage, useRetries, watched } from './retries.ts'

/** The options of `useChat` and of the transport. */
export type UseRespcastChatOptions<Message extends UIMessage = UIMessage> = Omit<
  Exclude<UseChatOptions<Message>, { chat: unknown }>,
  'id' | 'transport'
> &
  Omit<RespcastChatTransportOptions<Message>, 'client' | 'setMessages'> & {
    /** Names one of the user's chats. It must be the same after a reload. */
    readonly id: string
  }

/**
 * The AI SDK's `useChat` for a backend with `answerRoutes`. It loads the chat and resumes after a reload or an outage. Its `stop` ends
 * the answer in the backend and in every tab.
 *
 * @example
 * const { messages, sendMessage, stop, status, errorText } = useRespcastChat({ id })
 */
export function useRespcastChat<Message extends UIMessage = UIMessage>(
  options: UseRespcastChatOptions<Message>,
): UseChatHelpers<Message> & {
  /** `error` as a sentence for people. */
  readonly errorText?: string | undefined
} {
  if (typeof options?.id !== 'string' || options.id === '')
    throw new TypeError('useRespcastChat needs { id }, a string that is the same after a reload')
  if ('transport' in options || 'chat' in options)
    throw new TypeError('useRespcastChat makes its own transport and chat. Pass their options')
  const user = useRespcastUser()
  const settings: RespcastChatTransportOptions<Message> = {
    stored: true,
    ...options,
    client: useRespcast(),
    fetch(url, init) {
      const headers = new Headers(init.headers)
      // Another user may have signed in in another tab, and the cookie would then open that user's chat.
      if (user) headers.set(USER_HEADER, encodeURIComponent(user))
      return (options.fetch ?? fetch)(url, { ...init, headers })
    },
    setMessages(update, id) {
      if (id === latest.current.chat.id) latest.current.chat.setMessages(update)
    },
  }
  const transport: RespcastChatTransport<Message> = new RespcastChatTransport(settings)
  const resume = user !== null && options.resume !== false
  const chat = useChat<Message>({ ...options, resume, transport: watched(transport) })
  const latest = useRef({ chat, transport, options, settings })
  useInsertionEffect(() => void (latest.current = { chat, transport, options, settings }))
  const isDisconnected = isDisconnection(chat.error)
  useRetries(isDisconnected, chat.resumeStream)

  const { id, sendMessage, regenerate, status } = chat
  const last = chat.messages.at(-1)
  const find = useCallback(
    (signal: AbortSignal) => new Requests(latest.current.settings).find(id, {}, signal),
    [id],
  )
  const isUnanswered = resume && status === 'ready' && last?.role === 'user'
  useLateAnswer(isUnanswered ? last.id : undefined, { find, resume: chat.resumeStream })

  const [failedStop, setFailedStop] = useState<{ readonly id: string; readonly error: Error }>()
  const stop = useCallback(async () => {
    try {
      await latest.current.transport.cancel(id)
      setFailedStop(undefined)
    } catch (error) {
      setFailedStop({ id, error: error as Error })
      latest.current.options.onError?.(error as Error)
    }
  }, [id])
  const actions = useMemo(
    () => inOrder<Message>({ sendMessage, regenerate, stop }, () => setFailedStop(undefined)),
    [sendMessage, regenerate, stop],
  )
  // A retry must not outlive the answer that the user meant.
  const isRunning = status === 'submitted' || status === 'streaming' || isDisconnected
  if (failedStop && (failedStop.id !== id || !isRunning)) setFailedStop(undefined)
  useRetries(isOutage(failedStop?.error), actions.stop)
  const errorText = useErrorText(chat.error, failedStop?.error)
  return { ...chat, ...actions, error: chat.error ?? failedStop?.error, errorText }
}

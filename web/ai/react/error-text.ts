import { useEffect, useState } from 'react'
import { errorTextOf } from '../../../shared/protocol/answers/error-text.ts'
import { hasCode } from '../../../shared/protocol/answers/errors.ts'
import { useRespcast } from '../../bindings/react/index.ts'
import { StreamError } from '../index.ts'
import { isDisconnection, isOutage } from './retries.ts'

const TEXTS = {
  reconnecting: 'The chat cannot be reached. Trying again…',
  notStopped: 'The answer has not stopped yet.',
  unanswered: 'Your question got no answer. Ask again.',
  interrupted: 'The server stopped or restarted before the answer was complete. Ask again.',
  noAccess: 'You do not have access.',
  failed: 'The answer failed. Ask again.',
} as const

/** Describes the error of a chat, or else that of its `stop`, as a sentence for people. */
export function useErrorText(
  error: Error | undefined,
  stopError: Error | undefined,
): string | undefined {
  const client = useRespcast()
  const [outlived, setOutlived] = useState<Error>()
  useEffect(
    () => client.on('state', ({ status }) => status === 'online' && setOutlived(error)),
    [client, error],
  )

  if (!error) return stopError && routesText(stopError, TEXTS.notStopped)
  // The hook clears this error when it has resumed.
  if (isDisconnection(error)) return routesText(error, TEXTS.reconnecting)
  if (isOutage(error))
    return error === outlived ? TEXTS.unanswered : routesText(error, TEXTS.unanswered)
  return failureText(error)
}

function failureText(error: Error): string {
  // The backend has written the text of an error chunk for the page.
  if (!(error instanceof StreamError)) return error.message
  if (error.code === 'ERR_STREAM_DENIED') return TEXTS.noAccess
  // The chat waits for the stored answer after a gap, so these all mean that the producer is gone.
  const isGone = hasCode(error, 'ERR_STREAM_TIMEOUT', 'ERR_STREAM_GAP', 'ERR_STREAM_EXPIRED')
  return isGone ? TEXTS.interrupted : routesText(error, TEXTS.failed)
}

/** The sentence with which the routes have rejected a request, if there is one. JSON is for programs. */
function routesText(error: Error, fallback: string): string {
  if (!hasCode(error, 'ERR_STREAM_REQUEST')) return fallback
  const { status, headers } = error.cause as Response
  const { responseBody = '' } = error as { readonly responseBody?: string }
  const isJson = headers.get('content-type')?.includes('json')
  return errorTextOf(status, isJson ? '' : responseBody, fallback)
}

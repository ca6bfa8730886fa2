import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { ServerResponse } from 'node:http'
import { onTestFinished } from 'vitest'

/** Collects the HTTP responses of this process. @returns The bytes that they have not sent. */
export function watchResponses(): () => number {
  const responses: ServerResponse[] = []
  const add = (message: unknown) =>
    responses.push((message as { response: ServerResponse }).response)
  subscribe('http.server.request.start', add)
  onTestFinished(() => void unsubscribe('http.server.request.start', add))
  return () =>
    responses.reduce(
      (sum, one) => sum + (one.destroyed || one.writableFinished ? 0 : one.writableLength),
      0,
    )
}

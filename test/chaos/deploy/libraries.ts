import { connectBrowser } from '../../support/client/browser-client.ts'
import { connectByEvents } from '../../support/client/fallback-client.ts'

/** The client library on one transport. */
export interface Library {
  readonly name: string
  readonly connect: typeof connectBrowser
}

export const LIBRARIES: readonly Library[] = [
  { name: 'WebSocket', connect: connectBrowser },
  { name: 'SSE', connect: connectByEvents },
]

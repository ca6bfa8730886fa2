import { createBackend } from '../../../server/backend/index.ts'
import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { isError, isPush } from '../../../shared/protocol/resp/types.ts'
import { connectTcp, connectWebSocket } from '../../chaos/checker/wire.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../server.ts'
import { encodeCommand } from '../wire/resp-client.ts'

/** A subscriber that keeps its token whatever the server says. */
export interface Reader {
  /** Payloads in the order of their arrival, unless there is a listener. */
  readonly messages: string[]
  /** The kinds of the other pushes. */
  readonly pushes: string[]
  isClosed: boolean
  close(): void
}

const backend = createBackend({
  jwt: { secret: TEST_SECRET.toString(), issuer: TEST_ISSUER, audience: TEST_AUDIENCE },
})

/** A token for all channels, whose issue time is exact to the millisecond. */
export function tokenOf(user: string): Promise<string> {
  return backend.token(user, { subscribe: ['*'] })
}

/** A RESP port, or a WebSocket with its token. */
export type Entrance = { readonly port: number } | { readonly url: string; readonly token: string }

/** Subscribes to a channel. @throws Error The connection or the subscription is denied. */
export async function openReader(
  entrance: Entrance,
  channel: string,
  listener?: (payload: string) => void,
): Promise<Reader> {
  const wire = await ('url' in entrance
    ? connectWebSocket(entrance.url, entrance.token)
    : connectTcp(entrance.port))
  const reader: Reader = { messages: [], pushes: [], isClosed: false, close: () => wire.close() }
  const subscribed = Promise.withResolvers<Reader>()
  const parser = new RespReader()
  const text = (bytes): string => Buffer.from(bytes).toString()
  wire.listen({
    bytes(chunk) {
      parser.push(chunk)
      for (let value = parser.next(); value !== undefined; value = parser.next()) {
        if (isError(value)) subscribed.reject(new Error(value.message))
        if (!isPush(value)) continue
        const kind = text(value.items[0])
        if (kind === 'subscribe') subscribed.resolve(reader)
        else if (kind !== 'message') reader.pushes.push(kind)
        else if (listener) listener(text(value.items[2]))
        else reader.messages.push(text(value.items[2]))
      }
    },
    closed(reason) {
      reader.isClosed = true
      subscribed.reject(new Error(`closed: ${reason}`))
    },
  })
  if (!('url' in entrance)) wire.send(encodeCommand('HELLO', '3'))
  wire.send(encodeCommand('SUBSCRIBE', channel))
  return subscribed.promise.catch((error) => {
    wire.close()
    throw error
  })
}

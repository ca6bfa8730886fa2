import { concatBytes, utf8Bytes } from '../../../shared/base/bytes.ts'
import type { ClientSocket, SocketListener } from '../environment.ts'
import type { WebSocketLike } from '../options.ts'

/** The lowest `ws-max-payload` that a server can have. */
const SAFE_FRAME_BYTES = 1024

/** The `readyState` of an open socket. Closing and closed are higher. */
const OPEN = 1

/** Adapts a new WebSocket to the client. Commands of one turn leave in one frame, in a microtask. */
export function adaptWebSocket(socket: WebSocketLike, listener: SocketListener): ClientSocket {
  const batch: Uint8Array[] = []
  let batchBytes = 0
  const flush = (): void => {
    batchBytes = 0
    // A socket is closing some time before its close event, and Chromium logs an error for a send then.
    if (((socket as { readyState?: number }).readyState ?? OPEN) > OPEN) batch.length = 0
    try {
      if (batch.length > 0) socket.send(concatBytes(batch.splice(0)))
    } catch {
      // Later replies would be matched to the commands that were lost here.
      socket.close()
    }
  }
  socket.binaryType = 'arraybuffer'
  socket.addEventListener('open', () => listener.opened())
  socket.addEventListener('message', ({ data }) => {
    listener.received(
      typeof data === 'string' ? utf8Bytes(data) : new Uint8Array(data as ArrayBuffer),
    )
  })
  socket.addEventListener('close', ({ code, reason }) => listener.closed(code, reason))
  // A close follows. Where sockets are event emitters an error without a listener would end the process.
  socket.addEventListener('error', () => undefined)
  return {
    send(bytes, maxFrameBytes) {
      if (batchBytes + bytes.length > (maxFrameBytes || SAFE_FRAME_BYTES)) flush()
      if (batch.push(bytes) === 1) queueMicrotask(flush)
      batchBytes += bytes.length
    },
    close(code, reason) {
      flush()
      socket.close(code, reason)
    },
  }
}

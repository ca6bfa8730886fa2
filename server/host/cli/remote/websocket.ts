import { WebSocket } from 'ws'
import { classifyClose, parseCloseReason } from '../../../../shared/protocol/close-codes.ts'
import { offerSubprotocols } from '../../../../shared/protocol/subprotocol.ts'
import type { Wire, WireListener } from './wire.ts'

/** A server's WebSocket, and the login there. */
export interface WebSocketTarget {
  readonly url: string
  readonly origin?: string | undefined
  /** Sent with the upgrade, as a page does. */
  readonly token?: string
  /** Sent with AUTH. */
  readonly user?: string
  readonly password?: string
}

/** Begins to connect. */
export function openWebSocket(
  { url, origin, token }: WebSocketTarget,
  { open, data, end }: WireListener,
): Wire {
  const socket = new WebSocket(url, offerSubprotocols(token), { origin })
  socket.on('open', open).on('message', data)
  socket.on('error', ({ code, message }: NodeJS.ErrnoException) => end(code ?? message))
  socket.on('close', (code, reason) => {
    const { name, text } = parseCloseReason(reason.toString()) ?? {}
    end(`${code} ${text || 'connection closed'}`, classifyClose(code, name).action)
  })
  return {
    write: (bytes) => socket.send(bytes),
    pause: () => socket.pause(),
    resume: () => socket.resume(),
    destroy: () => socket.terminate(),
  }
}

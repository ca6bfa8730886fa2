import type { CloseAction } from '../../../../shared/protocol/close-codes.ts'
import { openSocket } from '../../../fleet/upstream/socket.ts'
import type { Target } from './target.ts'

/** A TCP socket or a WebSocket. */
export interface Wire {
  write(bytes: Uint8Array): void
  pause(): void
  resume(): void
  destroy(): void
}

/** The events of a {@link Wire}. */
export interface WireListener {
  readonly open: () => void
  readonly data: (chunk: Buffer) => void
  /** @param action What a page does after this close of a WebSocket. */
  readonly end: (cause?: string, action?: CloseAction) => void
}

/** Begins to connect. */
export function openTcp({ node, tls }: Target, { open, data, end }: WireListener): Wire {
  return openSocket(node, tls)
    .on(tls === undefined ? 'connect' : 'secureConnect', open)
    .on('data', data)
    .on('lent', data)
    .on('error', ({ code, message }) => end(code ?? message))
    .on('close', () => end())
}

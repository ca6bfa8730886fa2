import type { Socket } from 'node:net'
import { WebSocket } from 'ws'
import { encodeCommand } from '../../../../shared/protocol/resp/command.ts'
import { textOf } from '../../../../shared/protocol/resp/shape.ts'
import { isError, isPush, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import { offerSubprotocols } from '../../../../shared/protocol/subprotocol.ts'
import { systemClock } from '../../../foundation/base/clock.ts'
import { openSocket } from '../../../fleet/upstream/socket.ts'
import { deliveryReader } from './delivery-reader.ts'
import type { Endpoint } from './deployment.ts'

const TIMEOUT_MS = 10_000

/** What happens after a subscription is confirmed. */
interface Listener {
  readonly message: (sequence: number) => void
  readonly gap: () => void
  readonly end: (cause: string) => void
}

/**
 * Connects as a browser does, and sends a command that subscribes. It never reconnects, which would hide the failure.
 *
 * @returns A function that closes the connection, or the cause of the failure.
 */
export function subscribe(
  { url, node, tls }: Endpoint,
  token: string,
  command: readonly string[],
  listener: Listener,
): Promise<(() => void) | string> {
  return new Promise((resolve) => {
    const socket = new WebSocket(
      url,
      offerSubprotocols(token),
      tls && { createConnection: () => openSocket(node, tls) as Socket },
    )
    const timer = systemClock.after(TIMEOUT_MS, () => fail('timeout'))
    let state: 'connecting' | 'subscribed' | 'closed' = 'connecting'
    const close = (): void => {
      state = 'closed'
      timer.cancel()
      socket.terminate()
    }
    const fail = (cause: string): void => {
      if (state === 'subscribed') listener.end(cause)
      close()
      resolve(cause)
    }
    const handle = (value: RespValue): void => {
      if (isError(value)) return fail(value.message)
      if (state === 'closed' || !isPush(value)) return
      switch (textOf(value.items[0])) {
        case 'gap':
        case 'xgap':
          return listener.gap()
        case 'unsubscribe':
        case 'xunsubscribe':
          return fail('the subscription was revoked')
        case 'subscribe':
        case 'xsubscribe':
          state = 'subscribed'
          timer.cancel()
          resolve(close)
      }
    }
    const read = deliveryReader(listener.message, handle)
    socket.on('open', () => socket.send(encodeCommand(command)))
    socket.on('error', ({ code, message }: NodeJS.ErrnoException) => fail(code ?? message))
    // Without the retry hint, which varies, equal causes are counted together.
    socket.on('close', (code, reason) =>
      fail(
        `${code} ${
          reason
            .toString()
            .replace(/\|\d*\|/, ' ')
            .trim() || 'connection closed'
        }`,
      ),
    )
    socket.on('message', (chunk: Buffer) => {
      try {
        read(chunk)
      } catch {
        fail('the server sent invalid RESP')
      }
    })
  })
}

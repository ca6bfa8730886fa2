import { ask } from '../../support/wire/ask.ts'
import type { Server } from './server.ts'
import { mint } from './state.ts'

/** The channel of all recorded publishes. It has no history rule. */
export const ONCE_CHANNEL = 'orders'

/** A publish with an id. */
export interface Publish {
  readonly via: 'XPUBLISH' | 'HTTP' | 'HTTP batch'
  /** Undefined: the administrator, who uses only XPUBLISH. */
  readonly sub?: string
  readonly isGuest?: boolean
  readonly id: string
  readonly payload: string
}

/** An item of `publish-ids.json`: a publish, and the reply of the release. */
export interface RecordedPublish extends Publish {
  readonly reply: unknown
}

/** Sends a publish. A batch has the message twice. @returns The reply, or the body of the response. */
export async function publishOnce(
  server: Server,
  { via, sub, isGuest, id, payload }: Publish,
): Promise<unknown> {
  const command = ['XPUBLISH', id, ONCE_CHANNEL, payload]
  if (sub === undefined) return server.ask(...command)
  const status = isGuest && { respcast_status: { guest: 'secret' } }
  const token = await mint({ claims: { sub, respcast: { channels: [ONCE_CHANNEL] }, ...status } })
  if (via === 'XPUBLISH') {
    const client = await server.connect()
    await ask(client, 'AUTH', 'jwt', token)
    return ask(client, ...command)
  }
  const message = { channel: ONCE_CHANNEL, payload }
  const [path, type, body] =
    via === 'HTTP'
      ? [`/publish/${ONCE_CHANNEL}`, 'text/plain', payload]
      : ['/publish', 'application/json', JSON.stringify([message, message])]
  const response = await fetch(`http://127.0.0.1:${server.httpPort}${path}`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}`, 'content-type': type, 'idempotency-key': id },
    body,
  })
  return response.json()
}

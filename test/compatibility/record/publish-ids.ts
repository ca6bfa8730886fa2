import { ask } from '../../support/wire/ask.ts'
import { connectRaw } from '../../support/wire/resp-client.ts'
import {
  ONCE_CHANNEL,
  publishOnce,
  type Publish,
  type RecordedPublish,
} from '../support/publish-ids.ts'
import type { Server } from '../support/server.ts'

const PUBLISHES: readonly Publish[] = [
  { via: 'XPUBLISH', sub: 'ann', id: '1', payload: 'hello' },
  { via: 'XPUBLISH', sub: 'bob', id: '1', payload: 'the same id of another user' },
  { via: 'XPUBLISH', sub: 'ann', id: '\x00 \xff', payload: '\xff\x00' },
  { via: 'XPUBLISH', id: '1', payload: 'from a password user' },
  { via: 'HTTP', sub: 'ann', id: 'single', payload: 'by request' },
  { via: 'HTTP batch', sub: 'ann', id: 'batch', payload: 'in a batch' },
  { via: 'XPUBLISH', sub: 'guest:1', isGuest: true, id: '1', payload: 'from a guest' },
  { via: 'HTTP', sub: 'guest:2', isGuest: true, id: '1', payload: 'the same id of another guest' },
]

/** Publishes with ids, at each of the gateways in turn. Each message has one receiver. */
export async function playPublishIds(
  servers: readonly Server[],
  upstream: { readonly port: number },
): Promise<RecordedPublish[]> {
  const subscriber = await connectRaw(upstream.port)
  await ask(subscriber, 'SUBSCRIBE', ONCE_CHANNEL)
  const recorded: RecordedPublish[] = []
  for (const [at, publish] of PUBLISHES.entries()) {
    const reply = await publishOnce(servers[at % servers.length] as Server, publish)
    recorded.push({ ...publish, reply })
  }
  subscriber.destroy()
  return recorded
}

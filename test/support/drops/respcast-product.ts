import { WebSocket } from 'ws'
import { adaptWebSocket } from '../../../web/client/connection/web-socket.ts'
import { connect, type RespcastClient } from '../../../web/client/index.ts'
import { ENVIRONMENT } from '../client/browser-client.ts'
import { connectRaw } from '../wire/resp-client.ts'
import type { Product } from './drops.ts'

/** The channel of the drop scenario. The server needs a history rule for it, and tokens need permission to follow it. */
export const CHANNEL = 'bench.room'

/** Respcast's client library with `resume: true` and its defaults, and a backend that publishes over TCP. */
export async function respcastProduct(
  { port, httpPort }: { readonly port: number; readonly httpPort: number },
  newToken: () => string | Promise<string>,
): Promise<Product> {
  const publisher = await connectRaw(port)
  const clients: RespcastClient[] = []
  return {
    async subscribe(agent, receiver) {
      const settings = { token: await newToken(), resume: true }
      const client = connect(`ws://127.0.0.1:${httpPort}/ws`, settings, {
        ...ENVIRONMENT,
        openSocket: (url, protocols, listener) =>
          adaptWebSocket(new WebSocket(url, [...protocols], { agent }), listener),
      })
      clients.push(client)
      const subscription = client.subscribe(
        CHANNEL,
        (message) => receiver.message(message.text()),
        {
          on: { gap: () => receiver.gap() },
        },
      )
      await subscription.ready
    },
    publish: (payload) => publisher.command('PUBLISH', CHANNEL, payload),
    close() {
      publisher.destroy()
      for (const client of clients) client.close()
    },
  }
}

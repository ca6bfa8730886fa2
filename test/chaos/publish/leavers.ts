import { once } from 'node:events'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import type { GatewayProcess } from '../../support/topologies/gateway.ts'
import { LEAVING, type ChaosHook } from './hook.ts'
import { HOOKED_CHANNEL } from './publisher.ts'

/** Publishes over a WebSocket and over HTTP, and leaves without the replies. @returns The payloads, which the hook has stored. */
export async function publishAndLeave(
  gateway: GatewayProcess,
  hook: ChaosHook,
  serial: number,
): Promise<string[]> {
  const token = await gateway.mint('leaver')
  const page = connectBrowser(gateway.wsUrl, { token })
  // Nothing can be delivered until the gateway has recovered from the last fault.
  await page.publish('chat:unread', '', { retry: true })
  await waitUntil('the gateway is ready', async () => (await gateway.readiness()).isReady, 60_000)

  const payloads = [`${LEAVING} page ${serial}`, `${LEAVING} request ${serial}`] as const
  const stored = payloads.map((payload) =>
    once(hook.stored, payload, { signal: AbortSignal.timeout(30_000) }),
  )
  page.publish(HOOKED_CHANNEL, payloads[0]).catch(() => {})
  page.close()
  const abort = new AbortController()
  fetch(`http://${new URL(gateway.wsUrl).host}/publish/${HOOKED_CHANNEL}`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}` },
    body: payloads[1],
    signal: abort.signal,
  }).catch(() => {})
  await Promise.all(stored)
  abort.abort()
  return [...payloads]
}

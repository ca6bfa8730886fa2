import { createRoot } from 'react-dom/client'
import type { RespcastClient, TokenProvider } from 'respcast/client'
import { DeniedError, RespcastProvider, TokenRouteError, usePresence, useSubscription } from 'respcast/react'
import type { SessionOptions, SubscriptionOptions, SubscriptionSnapshot } from 'respcast/react'
import * as svelte from 'respcast/svelte'
import * as vue from 'respcast/vue'
import { createBackend } from 'respcast/backend'
import { WebSocket } from 'ws'

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 5))
}

const authorize: TokenProvider = () => process.env.TOKEN ?? ''
const session: SessionOptions = { url: process.env.RESPCAST_URL ?? '', authorize, user: 42, WebSocket }
const events: unknown[] = []
const options: SubscriptionOptions = { enabled: true, onStale: () => events.push('stale'), onMessage: ({ data }) => events.push(data) }
const shown: { room?: SubscriptionSnapshot; secret?: SubscriptionSnapshot; viewers?: readonly string[] } = {}
function Room() {
  useSubscription(null, options)
  shown.room = useSubscription('room:1', options)
  shown.secret = { ...useSubscription('secret') }
  shown.viewers = usePresence<{ name: string }>('room:2', { join: true }).subjects
  return null
}
Object.assign(globalThis, { window: { HTMLIFrameElement: class {}, document: {} } })
const container = { nodeType: 1, nodeName: 'DIV', tagName: 'DIV', ownerDocument: null, addEventListener() {} }
const root = createRoot(Object.create(container))
root.render(
  <RespcastProvider {...session}>
    <Room />
  </RespcastProvider>,
)
await until(() => shown.room?.status === 'live' && shown.secret?.status === 'denied' && shown.viewers?.join() === '42')
await createBackend({ timeoutMs: 60_000 }).publish('room:1', '"hello"')
await until(() => events[0] === 'stale' && events.includes('hello'))
root.unmount()

// Only compiled: they need a component.
export function setup(client: RespcastClient) {
  svelte.subscription(client, 'news', options).subscribe(({ status, retry }: svelte.SubscriptionSnapshot) => status === 'denied' && retry())
  const reactive: vue.VueSubscriptionOptions = { ...options, enabled: () => true }
  const { status, error, retry }: vue.VueSubscription = vue.useSubscription(() => 'news', reactive)
  return [status.value, error.value, retry]
}
export const page = <RespcastProvider url="/respcast" authorize="/token" tokenHeaders={{ 'X-CSRF-Token': 'a' }} user={null}>text</RespcastProvider>
export function causeOf(error: unknown): [code: string, retry: boolean] | undefined {
  return error instanceof TokenRouteError || error instanceof DeniedError ? [error.causeCode, error.retry] : undefined
}

console.log('done')

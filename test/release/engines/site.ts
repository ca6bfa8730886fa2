import { Redis } from 'ioredis'
import { expect, onTestFinished } from 'vitest'
import { startServer } from '../../support/server.ts'
import type { OpenTab, Tab } from './browser.ts'
import { Front } from './front.ts'

/** A way to connect. */
export interface Mode {
  readonly name: string
  /** The transport that the network leaves to the client. */
  readonly transport: 'websocket' | 'sse'
  /** Options of `connect`. */
  readonly options: { readonly share?: 'tabs'; readonly transports?: readonly string[] }
  /** The page and the server have different origins. */
  readonly isCrossOrigin?: boolean
}

/** The option that allows server-sent events. */
export const FALLBACK = { transports: ['websocket', 'sse'] }

/** Each transport, with and without shared tabs. */
export const MODES = {
  websocket: { name: 'WebSocket', transport: 'websocket', options: {} },
  sharedWebSocket: { name: 'shared WebSocket', transport: 'websocket', options: { share: 'tabs' } },
  sse: { name: 'SSE', transport: 'sse', options: FALLBACK },
  sharedSse: { name: 'shared SSE', transport: 'sse', options: { ...FALLBACK, share: 'tabs' } },
} satisfies Record<string, Mode>

const GRANTS = { channels: ['news', 'room', 'answer'], presence: ['room'] }

/** The application. Its fragment is a script that runs at each load, and calls `start`. */
const APPLICATION = `<!doctype html>
<meta http-equiv="content-security-policy" content="frame-src 'none'; style-src 'none'; worker-src 'self'">
<link rel="icon" href="data:,">
<script type="module">
  import { connect, SignedOutError } from '/client/client.js'

  // On a busy machine, a tab would give up on the worker after 2 s and open its own connection.
  const timeout = AbortSignal.timeout.bind(AbortSignal)
  AbortSignal.timeout = (ms) => timeout(Math.max(ms, 20_000))

  Object.assign(window, { heard: [], gaps: 0, causes: [], reasons: [], uncaught: [], isRestored: false })
  addEventListener('error', ({ message }) => uncaught.push(message))
  addEventListener('unhandledrejection', ({ reason }) => uncaught.push(String(reason)))
  addEventListener('pageshow', ({ persisted }) => (isRestored = persisted))
  window.start = (url, user, options) => {
    const token = async ({ reason }) => {
      reasons.push(reason)
      const text = await (await fetch('/token?' + user, { method: 'POST' })).text()
      if (text === '') throw new SignedOutError()
      return text
    }
    window.client = connect(url, { token, codec: 'text', ...options })
    client.on('state', ({ cause }) => cause && causes.push(cause.name))
    client.on('gap', () => gaps++)
  }
  window.listen = (channel, options) =>
    (window.subscription = client.subscribe(channel, ({ data }) => heard.push(data), options))
  window.eval(decodeURIComponent(location.hash.slice(1)))
</script>`

/** Starts a server, a proxy in front of it, and an application that uses the built client. They stop when the test ends. */
export async function startSite(openTab: OpenTab, mode: Mode) {
  const server = await startServer({
    directives: {
      history: '*',
      presence: 'room',
      'presence-grace': '1',
      'ws-allowed-origins': '*',
      'ws-token-query': 'yes',
    },
  })
  onTestFinished(() => server.stop())
  const redis = new Redis(server.port, '127.0.0.1')
  onTestFinished(() => redis.disconnect())
  const backend = { lifetimeSeconds: 3600, isSignedOut: false }
  const mint = (user: string): Promise<string> =>
    server.mint(user, GRANTS, { lifetimeSeconds: backend.lifetimeSeconds })

  async function pages({ pathname, search }: URL): Promise<string | undefined> {
    if (pathname === '/token') return backend.isSignedOut ? '' : mint(search.slice(1))
    return { '/app': APPLICATION, '/elsewhere': '<!doctype html><title>Away</title>' }[pathname]
  }

  const front = await Front.start(server.httpPort, pages)
  front.blocksWebSockets = mode.transport === 'sse'
  const other = await Front.start(server.httpPort, pages)
  const origin = mode.isCrossOrigin ? other.url : front.url

  /** Opens the application in a new tab. @param script Runs after `connect`, at each load. */
  function open(script: string, { user = 'ann', options = {} } = {}): Promise<Tab> {
    const settings = { reconnect: { baseMs: 50, maxMs: 200 }, ...mode.options, ...options }
    const args = JSON.stringify([`${front.url.replace('http', 'ws')}/ws`, user, settings])
    return openTab(`${origin}/app#${encodeURIComponent(`start(...${args}); ${script}`)}`)
  }

  /** Opens a tab whose script calls `listen`, and waits until the subscription is live. */
  async function join(...args: Parameters<typeof open>): Promise<Tab> {
    const tab = await open(...args)
    await tab.expect('subscription.status').toBe('live')
    await tab.run('subscription.caughtUp.then(() => { causes.length = 0 })')
    return tab
  }

  /** Waits until the proxy carries just the connections that this many tabs of one user need. */
  function expectConnections(tabs: number): Promise<void> {
    const length = mode.options.share ? Math.min(tabs, 1) : tabs
    return expect.poll(() => front.transports).toEqual(Array.from({ length }, () => mode.transport))
  }

  /** Waits for a number of users in the room. */
  function expectMembers(count: number): Promise<void> {
    return expect.poll(() => redis.call('PRESENCE', 'COUNT', 'room')).toEqual([count])
  }

  return { redis, backend, front, other, mint, open, join, expectConnections, expectMembers }
}

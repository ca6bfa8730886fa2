import { randomUUID } from 'node:crypto'
import { expect, onTestFinished } from 'vitest'
import * as thisLibrary from '../../../server/backend/index.ts'
import * as thisClient from '../../../web/client/index.ts'
import { BACKEND_ACL, BACKEND_ENV, listening } from './backend-library.ts'
import { ENVIRONMENT } from '../client/browser-client.ts'
import { GatewayProcess, type GatewayOptions } from '../topologies/gateway.ts'

/** Polls for longer than a recheck takes to settle. */
export const settled = <T>(read: () => T) => expect.poll(read, { timeout: 60_000 })

/** The address of a gateway's public listener. */
export const urlOf = ({ wsUrl }: GatewayProcess) => `http://${new URL(wsUrl).host}`

/** Starts a server with the backend API. Stop it, whatever happens. */
export const startApiServer = ({ directives = [], ...options }: GatewayOptions = {}) =>
  GatewayProcess.start({
    acl: BACKEND_ACL,
    directives: ['--http-api', 'yes', ...directives],
    ...options,
  })

/**
 * An application with a token route over HTTP, and one page. Its users and channels are its own, so several can share a server.
 * The backend calls `server`, and the page connects to `pageServer`.
 */
export async function startRooms({
  server,
  pageServer = server,
  library = thisLibrary,
  client = thisClient,
  pageOptions = {},
  routeOptions = {},
}) {
  const id = randomUUID().slice(0, 8)
  const user = `ann-${id}`
  const channel = (room) => `${id}:${room}`
  /** Users may read all rooms but the `closed` ones. `query` runs in each callback, and `status` replaces the route's answer. */
  const state = { closed: new Set(), callbacks: 0, async query() {}, status: 0 }
  const channels = library.defineChannels({
    [channel('{room}')]: {
      async subscribe(_user, { room }) {
        state.callbacks++
        await state.query()
        return !state.closed.has(room)
      },
    },
  })
  const backend = library.createBackend({
    url: urlOf(server),
    env: BACKEND_ENV,
    timeoutMs: 60_000,
    channels,
  })
  const route = backend.tokenRoute({ user: ({ headers }) => headers.user, ...routeOptions })
  const authorize = await listening(
    (request, response) =>
      void (state.status ? response.writeHead(state.status).end() : route(request, response)),
  )

  function connect(options) {
    const reconnect = { baseMs: 50, maxMs: 500 }
    const made = client.connect(pageServer.wsUrl, { reconnect, ...options }, ENVIRONMENT)
    for (const event of ['error', 'denied', 'state']) made.on(event, () => undefined)
    onTestFinished(() => made.close())
    return made
  }
  const pageOf = (name) => connect({ authorize, tokenHeaders: { user: name }, ...pageOptions })
  const page = pageOf(user)

  function subscribe(room, at = page) {
    const [seen, statuses, denials] = [[], [], []]
    const subscription = at.subscribe(channel(room), ({ data }) => seen.push(data), {
      on: { status: (status) => statuses.push(status), denied: (denial) => denials.push(denial) },
    })
    const expectStatus = (status) => settled(() => subscription.status).toBe(status)
    /** It repeats the message, because the page may be about to reconnect. */
    async function expectDelivery() {
      const text = randomUUID()
      await settled(() => backend.publish(channel(room), text).then(() => seen)).toContain(text)
    }
    return { subscription, seen, statuses, denials, expectStatus, expectDelivery }
  }

  /** Subscribes to one room after another. */
  async function open(...rooms) {
    const all = []
    for (const room of rooms) {
      all.push(subscribe(room))
      await all.at(-1).expectStatus('live')
    }
    return all
  }

  const calls = {
    recheck: () => backend.recheck(user),
    recheckChannel: (room) => backend.recheckChannel(channel(room)),
  }

  /** Closes a room, and checks that `call` takes only that one from the page, before the next message. */
  async function expectRemoval(call) {
    const [kept, lost] = await open('kept', 'lost')
    await lost.expectDelivery()
    state.closed.add('lost')
    const result = await call('lost')
    await backend.publish(channel('lost'), 'secret')
    await lost.expectStatus('denied')
    await kept.expectDelivery()
    expect(lost.seen).not.toContain('secret')
    expect(kept.denials).toEqual([])
    return result
  }

  /** Closes a room only when `call` has led to a token on the old data, as a transaction does that commits late. */
  async function removeLate(call, beforeCommit = async () => {}) {
    const [kept, lost] = await open('kept', 'lost')
    await call('lost')
    await lost.expectDelivery()
    await beforeCommit()
    state.closed.add('lost')
    return { kept, lost }
  }

  return {
    user,
    channel,
    state,
    backend,
    authorize,
    page,
    connect,
    pageOf,
    subscribe,
    open,
    calls,
    expectRemoval,
    removeLate,
  }
}

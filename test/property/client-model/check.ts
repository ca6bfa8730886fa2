// The client's contract (docs/reference/client.md), once the faults have ended.

import { MOST_REQUESTS } from './page.ts'
import { FORMS, USERS } from './world.ts'

/** Outlasts every backoff, and the settling of a recheck. */
const CALM_MS = 50_000

/** This only ends a sequence whose client never gets there. */
const PATIENCE_MS = 150_000

/** More requests than this in the last part of a calm time are a loop. One can be a refresh, and one its settling. */
const QUIET_REQUESTS = 2
const QUIET_MS = 8000

/** Ends the faults, waits, and compares the pages and the server with the model. @returns The first violation. */
export async function check(world) {
  const { time, pages, members, site } = world
  world.endFault()
  for (const { scope } of pages) if (scope.isFrozen) scope.resume()
  while (!site.core) await time.pass(500)
  // A token that is given during an attempt is only for the next one.
  await time.pass(2000)
  for (const page of pages) {
    if (page.mode.source === 'cookie') members.release(page)
    page.help()
  }
  for (const reader of world.readers) reader.take(Infinity)
  await time.pass(CALM_MS)
  const problem = () =>
    pages.map((page) => wrongPage(world, page)).find(Boolean) ??
    wrongServer(world) ??
    members.problem(USERS)
  for (let waitedMs = 0; waitedMs < PATIENCE_MS && problem(); waitedMs += 1000)
    await time.pass(1000)
  const found = [looping(world), problem(), await wrongDelivery(world), wrongRecord(world)].find(
    Boolean,
  )
  for (const reader of world.readers) reader.take(0)
  members.note(USERS)
  world.timeline.checkedEpoch = world.timeline.head().epoch
  return found
}

/** The user that a page must be online as. Null is a guest, and undefined is no expectation. */
function userOf({ banned, setup }, { user, mode }) {
  if (user === null) return setup.guests && mode.source === 'route' ? null : undefined
  return banned.has(user) ? undefined : user
}

function wrongPage(world, page) {
  const { client, readers, room, mode } = page
  const { status } = client.state
  const user = userOf(world, page)
  const name = `page ${page.id}`
  if (status === 'online' && page.wasRejected && mode.source === 'route')
    return `${name} is online after a 401`
  if (status === 'online' && world.banned.has(client.identity.user.slice(4)))
    return `${name} is online in spite of a ban`
  // A provider connects on demand.
  if (user === undefined || client.state.cause?.name === 'lazy') return undefined
  if (status !== 'online') return `${name} is ${status}: ${client.state.cause?.name}`
  if (user && client.identity.user !== `jwt:${user}`) return `${name} has another user`
  const wrong = (channel, handle, wasDenied, isExcused) => {
    const expected = world.isAllowed(user, channel) ? 'live' : 'denied'
    const mayEnd = isExcused || (wasDenied && !page.keepsDenied)
    if (handle.status === expected || (handle.status === 'ended' && mayEnd)) return undefined
    return `${name}: ${channel} is ${handle.status}, expected ${expected}`
  }
  for (const reader of readers) {
    const { channel, wasDenied, isLoop } = reader
    const found = wrong(channel.name, reader, wasDenied, isLoop)
    if (found) return found
    if (reader.isLive && reader.backlog) return `a ${reader.style} reader ${reader.backlog}`
  }
  return room && wrong('room:1', room, page.wasRoomDenied)
}

/** The server holds no name that the pages have given up. An event stream keeps its names until the next one. */
function wrongServer({ site, readers }) {
  for (const { subscriptions, isWebSocket, identity } of site.core.clients.all()) {
    const isWanted = (name) =>
      readers.some(
        ({ channel, isLive, page }) =>
          isLive && channel.name === name && page.client.identity.user === identity.user.name,
      )
    const held = ['channel', 'follow'].flatMap((space) => [...subscriptions.names(space).keys()])
    const extra = isWebSocket && held.find((name) => !isWanted(name))
    if (extra) return `the server holds ${extra}, which no page has`
  }
  return undefined
}

function looping({ pages, time }) {
  const page = pages.find(
    ({ requests }) =>
      requests.length > MOST_REQUESTS || requests.at(-QUIET_REQUESTS - 1) > time.nowMs - QUIET_MS,
  )
  return page && `page ${page.id} keeps requesting tokens`
}

/** A message reaches exactly the live readers, and a page can publish exactly where it may. */
async function wrongDelivery(world) {
  const live = new Set(world.readers.filter(({ isLive }) => isLive))
  const online = world.pages.filter(
    (page) => userOf(world, page) && page.client.state.status === 'online',
  )
  for (const channel of world.channels) world.publish(channel, 1)
  const sent = online.map((page) => world.send(page, FORMS[0], true))
  await world.time.pass(5000)
  for (const reader of world.readers) {
    const { channel, style, page, newest } = reader
    const hasIt = newest === channel.published.at(-1)
    // A refresh opens a new event stream, which is a gap.
    const isExcused = (style === 'plain' && page.setup.sse) || !userOf(world, page)
    if (live.has(reader) && !hasIt && !isExcused) return `a live ${style} reader lacks a message`
    if (hasIt && page.user && !world.isAllowed(page.user, channel.name))
      return `page ${page.id} has a message of ${channel.name}`
  }
  const wrong = sent.find(
    ({ page, name, outcome }) =>
      outcome !== (world.isAllowed(page.user, name) ? 'published' : 'rejected'),
  )
  return wrong && `a publish of page ${wrong.page.id} is ${wrong.outcome ?? 'pending'}`
}

/** What went wrong at any time so far. */
function wrongRecord({ allReaders, allPages, browsers, sent, traces }) {
  // With a token route, only the application denies a channel.
  for (const { page, label, events } of traces)
    if (
      page.mode.source === 'route' &&
      events.some(({ event, isAllowed }) => event === 'denied' && isAllowed)
    )
      return `page ${page.id}: ${label} was denied, although it is allowed`
  for (const { style, violations } of allReaders)
    if (violations.length > 0) return `a ${style} reader: ${violations.join('; ')}`
  for (const { id, errors, scope, isClosed } of allPages) {
    const [error] = [...errors, ...scope.uncaught]
    if (error) return `page ${id} has an error: ${error.stack}`
    if (isClosed && scope.sockets.size > 0) return `page ${id} is closed, and has a socket`
  }
  for (const { uncaught } of browsers.flatMap(({ workers }) => [...workers.values()]))
    if (uncaught.length > 0) return `a worker has an error: ${uncaught[0].stack}`
  for (const { outcome, senders, wasRestarted } of sent) {
    // A standalone server forgets the ids of messages when it restarts.
    const most = outcome === 'rejected' ? 0 : wasRestarted ? Infinity : 1
    if (senders.length > most || (outcome === 'published' && senders.length === 0))
      return `a message that is ${outcome} arrived ${senders.length} times`
    if (new Set(senders).size > 1) return 'a message was sent as two users'
  }
  return undefined
}

import { once } from 'node:events'
import { createServer } from 'node:http'
import { onTestFinished, vi } from 'vitest'
import { attach } from '../../../server/index.ts'
import { claimsOf } from '../../../shared/token/decode.ts'
import { connectBrowser } from '../client/browser-client.ts'

/** The grants of a token. */
export const grantsOf = (token) => claimsOf(token).respcast

/** The request of a page for a token. */
export const tokenRequest = (channels, user = 'ann', more = {}) =>
  new Request('http://test/api/token', {
    method: 'POST',
    headers: { user },
    body: JSON.stringify({ channels, ...more }),
  })

/** Collects what the console prints until the test ends. */
export function printedLines() {
  const lines = []
  for (const level of ['warn', 'error']) {
    const spy = vi.spyOn(console, level).mockImplementation((...all) => lines.push(all.join(' ')))
    onTestFinished(() => spy.mockRestore())
  }
  return lines
}

/** A page with `authorize`, whose route is a function. `requests` has the channels of each request, and `failures` statuses to answer first. */
export function openPage(url, route, user = 'ann', options = {}) {
  const [requests, failures] = [[], []]
  const authorize = async ({ channels, guest }) => {
    requests.push(channels)
    if (failures.length > 0) throw new Error(`status ${failures.shift()}`)
    return (await route(tokenRequest(channels, user, { guest }))).text()
  }
  const client = connectBrowser(url, { authorize, ...options })
  client.on('error', () => undefined)
  onTestFinished(() => client.close())
  return { client, requests, failures }
}

/** An embedded server with declared channels, and the public limits. */
export async function startApplication(channels, options = {}, routeOptions = {}) {
  const warnings = []
  const spy = vi
    .spyOn(process, 'emitWarning')
    .mockImplementation((text, { detail }) => warnings.push(`${text} ${detail}`))
  const server = createServer()
  const directives = { 'token-log-file': '', 'token-audit-file': '', ...options.directives }
  const respcast = await attach(server, { channels, ...options, directives })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(async () => {
    await respcast.close()
    server.close().closeAllConnections()
    spy.mockRestore()
  })
  const origin = `http://127.0.0.1:${server.address().port}`
  const route = respcast.tokenRoute({ user: ({ headers }) => headers.get('user'), ...routeOptions })
  const page = (user, more) => openPage(`${origin}/respcast/ws`, route, user, more)
  return { respcast, server, origin, route, page, warnings }
}

/** Runs a store as a component does that shows its `error`. `errors` has each that was shown. */
export function shown(store) {
  const errors = new Set()
  const end = store.subscribe(() => store.snapshot().error && errors.add(store.snapshot().error))
  onTestFinished(end)
  return Object.assign(() => store.snapshot(), { errors, end })
}

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { defineChannels } from '../../../server/backend/index.ts'
import { openPage, startApplication } from '../../support/application/declared.ts'
import { ROOT } from '../../support/process.ts'

const SCRIPTS = {
  '/element.js': 'dist/client/element.js',
  '/htmx-2.js': 'node_modules/htmx-2/dist/htmx.min.js',
  '/htmx-4.js': 'node_modules/htmx.org/dist/htmx.min.js',
  '/turbo.js': 'node_modules/@hotwired/turbo/dist/turbo.es2017-umd.js',
}

export const META = '<meta name="respcast" content="/respcast" data-authorize="/token">'

/** A page with the element's script, and after it those of `libraries`. */
export const pageWith = (body, { libraries = [] as string[], meta = META } = {}) => `<!doctype html>
  <head>${meta}<script type="module" src="/element.js"></script>
  ${libraries.map((name) => `<script defer src="/${name}.js"></script>`).join('')}</head>
  <body>${body}</body>`

/**
 * An application with an embedded server, under a policy without inline scripts or `eval`.
 * `routes` maps a path to a function that returns HTML, or `{ status, type, body, headers }`.
 */
export async function startSite(browser, routes, { policy = '', hasSenders = false } = {}) {
  const site = { user: 'ann', closed: new Set(), rows: [], requests: [], printed: [], routes }
  const subscribe = (_user, { id }) => !site.closed.has(id)
  const { respcast, server, origin, route } = await startApplication(
    defineChannels({
      'team:{id}': { history: hasSenders && { sender: true }, subscribe },
      'app:team:{id}': { subscribe },
      'chat:{id}': { history: true, subscribe, publish: subscribe },
      'plain:{id}': { subscribe, publish: subscribe },
      'anonymous:{id}': { history: { sender: false }, subscribe, publish: subscribe },
    }),
    {},
    { user: () => site.user },
  )
  async function serve(request, response) {
    const [url, query] = request.url.split('?')
    site.requests.push({ url, query, headers: request.headers })
    if (url === '/token') return void route(request, response)
    const answer = SCRIPTS[url]
      ? { type: 'text/javascript', body: readFileSync(join(ROOT, SCRIPTS[url])) }
      : ((await routes[url]?.(request)) ?? '')
    const { status = 200, type = 'text/html', body = '', headers } = Object(answer)
    response.writeHead(status, {
      ...headers,
      'content-type': type,
      'content-security-policy': `default-src 'self'; style-src 'unsafe-inline'; ${policy}`,
    })
    response.end(typeof answer === 'string' ? answer : body)
  }
  server.on('request', (request, response) => void serve(request, response))
  const context = await browser.newContext()
  onTestFinished(() => context.close())
  const page = await context.newPage()
  page.on('console', (message) => site.printed.push(message.text()))
  page.on('pageerror', (error) => site.printed.push(error.message))
  return Object.assign(site, {
    respcast,
    server,
    page,
    /** Connects a client of another user. */
    connectAs: (user) =>
      openPage(`${origin}/respcast/ws`, respcast.tokenRoute({ user: () => user })).client,
    origin,
    open: (path = '/') => page.goto(origin + path),
    publish: (payload, channel = 'team:7') => respcast.raw.publish(channel, payload),
    count: (url) => site.requests.filter((request) => request.url === url).length,
    assertStatus: (status) =>
      expect.poll(() => page.getAttribute('respcast-channel', 'status')).toBe(status),
    assertRows: () => expect.poll(() => page.locator('li').allTextContents()).toEqual(site.rows),
  })
}

/** Holds its callers until `open` is called. `reached` resolves at the first. */
export function gate() {
  let open, reach
  const opened = new Promise((resolve) => (open = resolve))
  const reached = new Promise((resolve) => (reach = resolve))
  return { open, reached, pass: (value) => (reach(), opened.then(() => value)) }
}

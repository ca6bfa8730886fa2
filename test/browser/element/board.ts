// An application with a live list, whose rows may be live too, in each of the ways that a page can reload.

import { META, pageWith, startSite } from './site.ts'

/** A page without a library. The newest request of an element wins, and a failed one is repeated. */
const OWN_FETCH = `const newest = new WeakMap()
  async function reload(element) {
    const own = {}
    newest.set(element, own)
    const response = await fetch(element.dataset.url)
    const html = await response.text()
    if (newest.get(element) !== own || !element.isConnected) return
    if (response.ok) element[element.dataset.swap] = html
    else setTimeout(reload, 100, element)
  }
  for (const type of ['respcast:stale', 'respcast:message'])
    addEventListener(type, (event) => {
      for (const each of event.composedPath()) if (each.dataset?.url) reload(each)
    })`

const withHtmx = (url, swap) =>
  `hx-get="${url}" hx-swap="${swap}" hx-trigger="respcast:stale, respcast:message"`

export const RELOADS = {
  'htmx 2': { libraries: ['htmx-2'], attributes: withHtmx },
  'htmx 4': { libraries: ['htmx-4'], attributes: withHtmx },
  Turbo: { libraries: ['turbo'], attributes: (url) => `turbo="${url}"` },
  'its own fetch': {
    libraries: ['turbo', 'own'],
    attributes: (url, swap) => `data-url="${url}" data-swap="${swap}"`,
  },
}

export const MAX_ROWS = 6

const stream = (action, target, html = '') =>
  `<turbo-stream action="${action}" target="${target}"><template>${html}</template></turbo-stream>`

/** @param layout `isNested`, `listSwap`, `rowSwap`, and Turbo's `refreshMethod` and `hasSenders`. */
export async function startBoard(browser, way, layout) {
  const { isNested, listSwap = 'innerHTML', rowSwap = 'innerHTML', refreshMethod } = layout
  const { libraries, attributes } = RELOADS[way]
  const isTurbo = way === 'Turbo'
  const values = new Map([1, 2, 3].map((id) => [id, 0]))

  const element = (id, swap, html) =>
    `<respcast-channel id="c${id}" name="team:${id}" ${attributes(`/part/${id}`, swap)}>${html}</respcast-channel>`
  const cell = (id) => `<b>${id}=${values.get(id)}</b>`
  const row = (id) =>
    `<div id="r${id}">${isNested ? element(id, rowSwap, cell(id)) : cell(id)}</div>`
  const rows = () => [...values.keys()].map(row).join('')
  const part = (id, swap, html) => {
    const isOuter = swap === 'outerHTML'
    const body = isOuter ? element(id, swap, html) : html
    if (!isTurbo) return { body }
    const type = 'text/vnd.turbo-stream.html'
    return { type, body: stream(isOuter ? 'replace' : 'update', `c${id}`, body) }
  }
  const page = () => {
    const links = ['/', '/other', '/empty'].map((url) => `<a href="${url}" hx-boost="true">Go</a>`)
    const meta = `${META}<meta name="turbo-refresh-method" content="${refreshMethod ?? 'replace'}">`
    return (content) => ({ body: pageWith(content + links.join(''), { libraries, meta }) })
  }
  const list = () => page()(element('list', listSwap, rows()))
  /** A view reads the database, and then takes its time. */
  const view = (render) => async (request) => {
    const answer = render()
    await site.delay(request.url)
    return answer
  }
  const reload = (render) =>
    view(() => (site.isDown ? { status: 502, body: 'Bad Gateway' } : render()))

  const ids = Array.from({ length: MAX_ROWS }, (_, at) => at + 1)
  const site = await startSite(
    browser,
    {
      '/': view(list),
      '/other': view(list),
      '/empty': view(() => page()('')),
      '/own.js': () => ({ type: 'text/javascript', body: OWN_FETCH }),
      '/part/list': reload(() => part('list', listSwap, rows())),
      ...Object.fromEntries(
        ids.map((id) => [`/part/${id}`, reload(() => part(id, rowSwap, cell(id)))]),
      ),
    },
    { hasSenders: layout.hasSenders ?? isTurbo },
  )
  const publish = (id, html) => site.publish(isTurbo ? JSON.stringify(html) : '', `team:${id}`)

  return Object.assign(site, {
    values,
    isDown: false,
    delay: () => undefined,
    /** Changes a row, or adds it. */
    save(id) {
      const isNew = !values.has(id)
      values.set(id, (values.get(id) ?? 0) + 1)
      if (isNew) return publish('list', stream('append', 'clist', row(id)))
      return publish(
        isNested ? id : 'list',
        stream('update', `${isNested ? 'c' : 'r'}${id}`, cell(id)),
      )
    },
    remove: (id) => values.delete(id) && publish('list', stream('remove', `r${id}`)),
    visit: (url) => site.page.evaluate(`document.querySelector('a[href="${url}"]').click()`),
    stored: () => [...values].map((pair) => pair.join('=')).toSorted(),
    shown: async () => (await site.page.locator('b').allTextContents()).toSorted(),
  })
}

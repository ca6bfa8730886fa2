import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { describeInChromium } from '../chromium.ts'
import { variants } from '../../support/variants.ts'
import { gate, pageWith, startSite } from './site.ts'

const list = (rows) => `<ul>${rows.map((row) => `<li>${row}</li>`).join('')}</ul>`

describeInChromium('<respcast-channel> with htmx', (browser) => {
  test('of ten lists, a recheck of one channel reloads no other', async () => {
    const ids = Array.from({ length: 10 }, (_, at) => at)
    const body = ids.map(
      (id) => `<respcast-channel name="team:${id}" hx-get="/rows/${id}"
        hx-trigger="respcast:stale, respcast:message"></respcast-channel>`,
    )
    const site = await startSite(browser(), {
      '/': () => pageWith(body.join(''), { libraries: ['htmx-2'] }),
      ...Object.fromEntries(ids.map((id) => [`/rows/${id}`, () => list([id, ...site.rows])])),
    })
    const loads = () => ids.map((id) => site.count(`/rows/${id}`)).join('')
    const sockets = []
    site.page.on('websocket', (socket) => sockets.push(socket))
    await site.open()
    await expect.poll(loads).toBe('1111111111')
    await site.respcast.recheckChannel('team:3')
    await expect.poll(loads).toBe('1112111111')
    site.closed.add('3')
    await site.respcast.recheckChannel('team:3')
    await site.page.waitForSelector('[name="team:3"][status="denied"]', { state: 'attached' })
    site.rows.push('later')
    await site.publish('', 'team:9')
    await site.page.waitForSelector('text=later')
    expect([loads(), sockets.length]).toEqual(['1112111112', 1])
  })

  test.each(['htmx-2', 'htmx-4'])(
    'with %s, loads a replacement that has another URL',
    async (library) => {
      const element = (tab, rows) => `<respcast-channel name="team:7" hx-get="/rows?${tab}"
      hx-swap="outerHTML" hx-trigger="respcast:stale, respcast:message">${list(rows)}</respcast-channel>`
      const body = `<button hx-get="/tab" hx-target="div">Done</button><div>${element('open', [])}</div>`
      const site = await startSite(browser(), {
        '/': () => pageWith(body, { libraries: [library] }),
        '/tab': () => element('done', []),
        '/rows': ({ url }) => element(url.split('?')[1], [url.split('?')[1]]),
      })
      await site.open()
      await site.page.waitForSelector('[status=live] li:text("open")')
      await site.page.click('button')
      await site.page.waitForSelector('[status=live] li:text("done")')
      await site.page.waitForTimeout(500)
      expect(site.count('/rows')).toBe(2)
    },
  )

  test('with htmx-2, a replacement gets a message that comes before htmx has settled it', async () => {
    const element =
      () => `<respcast-channel name="team:7" hx-get="/rows" hx-swap="outerHTML settle:1s"
      hx-trigger="respcast:stale, respcast:message">${list(site.rows)}</respcast-channel>`
    const site = await startSite(browser(), {
      '/': () => pageWith(element(), { libraries: ['htmx-2'] }),
      '/rows': element,
    })
    await site.open()
    await site.page.waitForSelector('.htmx-added', { state: 'attached' })
    site.rows.push('during the settling')
    await site.publish('')
    await site.assertRows()
  })

  describe.each(
    variants(
      [
        ['htmx-2', 'innerHTML'],
        ['htmx-2', 'outerHTML'],
        ['htmx-4', 'innerHTML'],
        ['htmx-4', 'outerHTML'],
      ],
      ([library, swap]) => library === 'htmx-4' && swap === 'outerHTML',
    ),
  )('%s and %s', (library, swap) => {
    const element = (rows) => `<respcast-channel name="team:7" hx-get="/rows" hx-swap="${swap}"
      hx-trigger="respcast:stale, respcast:message">${list(rows)}</respcast-channel>`
    const fragment = swap === 'outerHTML' ? element : list

    /** The page was rendered before its first row was added. */
    async function start(body = element([]), answer = (html) => html) {
      const site = await startSite(browser(), {
        '/': () => pageWith(body, { libraries: [library] }),
        '/rows': () => site.answer(fragment(site.rows)),
        '/element': () => element([]),
      })
      site.answer = answer
      site.rows.push('early')
      await site.open()
      return Object.assign(site, { add: (row) => (site.rows.push(row), site.publish('')) })
    }

    test('shows a row from before the subscription, and does not reload in a loop', async () => {
      const site = await start()
      await site.assertRows()
      await site.page.waitForTimeout(500)
      expect(site.count('/rows')).toBe(1)
      await site.add('later')
      await site.assertRows()
      await site.page.waitForTimeout(500)
      expect(site.count('/rows')).toBeLessThanOrEqual(3)
      expect(site.printed).toEqual([])
    })

    test('keeps the rows that are added during a slow reload', async () => {
      const site = await start()
      await site.assertRows()
      const slow = gate()
      site.answer = slow.pass
      await site.add('first')
      await slow.reached
      for (const row of ['second', 'third']) await site.add(row)
      await site.page.waitForTimeout(100)
      slow.open()
      await site.assertRows()
    })

    test.each([
      ['502', { status: 502, body: 'Bad Gateway' }],
      ['a lost connection', undefined],
    ])('repeats a reload after %s', async (_name, failure) => {
      const site = await start()
      await site.assertRows()
      await site.page.route(
        '**/rows*',
        (route) => (failure ? route.fulfill(failure) : route.abort()),
        { times: 1 },
      )
      await site.add('during a deploy')
      await site.assertRows()
    })

    test('is pending after a reload that hangs, and repeats it', async () => {
      const site = await start()
      await site.assertRows()
      await site.page.clock.install()
      const never = gate()
      site.answer = never.pass
      await site.add('later')
      await never.reached
      await site.page.clock.fastForward(5000)
      await site.assertStatus('pending')
      await site.page.clock.fastForward(25_000)
      site.answer = (html) => html
      await site.assertRows()
      await site.assertStatus('live')
    })

    test('with max-age, shows a row that was never published, and stays live', async () => {
      const change = (html) => html.replace(' hx-get', ' max-age="1" hx-get')
      const site = await start(change(element([])), change)
      await site.assertRows()
      await site.assertStatus('live')
      await site.page.evaluate(`globalThis.seen = new Set()
        setInterval(() => seen.add(document.querySelector('respcast-channel').getAttribute('status')))`)
      for (const row of ['first', 'second']) {
        site.rows.push(row)
        await site.assertRows()
      }
      expect(await site.page.evaluate('[...seen]')).toEqual(['live'])
    })

    test.each(['message', 'message throttle:0.2s', 'event:moved'])(
      'reloads when it is stale, with only the trigger %s',
      async (trigger) => {
        const change = (html) => html.replace('stale, respcast:message', trigger)
        const site = await start(change(element([])), change)
        await site.assertRows()
        await site.page.evaluate(`globalThis.seen = []
          for (const type of ['message', 'event:moved'])
            addEventListener('respcast:' + type, () => seen.push(type))`)
        site.rows.push('missed')
        await site.respcast.recheckChannel('team:7')
        await site.assertRows()
        await site.page.waitForTimeout(500)
        expect([site.count('/rows'), await site.page.evaluate('seen')]).toEqual([2, []])
      },
    )

    test('is pending until a reload that began after a gap has succeeded', async () => {
      const [first, older, newer] = [gate(), gate(), gate()]
      const site = await start(element([]), first.pass)
      const status = () => site.page.getAttribute('respcast-channel', 'status')
      await first.reached
      expect(await status()).toBe('pending')
      site.answer = (html) => html
      first.open()
      await site.assertStatus('live')

      site.answer = older.pass
      await site.add('published')
      await older.reached
      await site.page.evaluate("addEventListener('respcast:stale', () => (window.isStale = true))")
      site.rows.push('missed')
      await site.respcast.recheckChannel('team:7')
      await expect.poll(() => site.page.evaluate('window.isStale')).toBe(true)
      expect(await status()).toBe('pending')
      site.answer = newer.pass
      older.open()
      await newer.reached
      expect(await status()).toBe('pending')
      newer.open()
      await site.assertRows()
      await site.assertStatus('live')
    })

    test.each(['', ' throttle:0.3s'])(
      'stays live during the reloads of messages%s',
      async (rest) => {
        const change = (html) => html.replace(':message', `:message${rest}`)
        const site = await start(change(element([])), change)
        await site.assertRows()
        await site.assertStatus('live')
        site.answer = (html) => sleep(100, change(html))
        await site.page.evaluate(`globalThis.seen = new Set()
        setInterval(() => seen.add(document.querySelector('respcast-channel').getAttribute('status')))`)
        for (const row of ['first', 'second', 'third']) await site.add(row)
        await site.assertRows()
        await site.page.waitForTimeout(500)
        expect(await site.page.evaluate('[...seen]')).toEqual(['live'])
      },
    )

    test.each([403, 404, 500])('is pending after a reload that gets %i', async (status) => {
      const site = await start()
      await site.assertRows()
      site.answer = () => ({ status, body: '<li>Error</li>' })
      await site.publish('')
      await expect.poll(() => site.printed.join('\n')).toContain(`/rows answered ${status}`)
      await site.assertRows()
      await site.assertStatus('pending')
      site.answer = (html) => html
      await site.add('later')
      await site.assertRows()
      await site.assertStatus('live')
    })

    test.each([
      ['a login page', { status: 302, headers: { location: '/login?next=/rows' } }],
      ['401', { status: 401 }],
      ['403', { status: 403 }],
    ])('shows the end of a session whose reload gets %s, and returns', async (_name, answer) => {
      const site = await start()
      site.routes['/login'] = () => '<ul><li>Log in</li></ul>'
      await site.assertRows()
      Object.assign(site, { user: null, answer: () => answer })
      await site.publish('')
      await site.assertStatus('denied')
      await site.assertRows()
      Object.assign(site, { user: 'ann', answer: (html) => html })
      site.rows.push('later')
      const focus = () => site.page.evaluate("dispatchEvent(new Event('focus'))")
      await expect.poll(() => focus().then(() => site.page.textContent('ul'))).toContain('later')
    })

    test.each([
      ['the path with a slash', () => '/rows/', 1],
      ['another path', () => '/moved', 2],
      ['a new path each time', (count) => `/snapshot/${count}`, 2],
    ])('follows a redirect to %s while the user is signed in', async (_name, pathOf, tokens) => {
      const site = await start()
      await site.assertRows()
      site.answer = () => {
        const location = pathOf(site.count('/rows'))
        site.routes[location] = () => fragment(site.rows)
        return { status: 302, headers: { location } }
      }
      for (const row of ['first', 'second']) {
        await site.add(row)
        await site.assertRows()
      }
      expect(site.count('/token')).toBe(tokens)
    })

    test('follows a redirect while the token route fails', async () => {
      const site = await start()
      await site.assertRows()
      await site.page.route('**/token', (route) => route.fulfill({ status: 429 }))
      site.routes['/moved'] = () => fragment(site.rows)
      site.answer = () => ({ status: 302, headers: { location: '/moved' } })
      await site.add('later')
      await site.assertRows()
    })

    test.each([
      ['a write', 'hx-get', 'hx-post', {}],
      ['a reload for any element', 'stale, respcast:message', 'message from:body', {}],
      ...(library === 'htmx-4'
        ? [['a retargeted reload', '', '', { 'hx-retarget': 'respcast-channel' }]]
        : []),
    ])('shows the redirect of %s, and does not repeat it', async (_name, from, to, headers) => {
      const site = await start(element(['early']).replace(from, to))
      await site.assertStatus('live')
      await site.page.waitForTimeout(500)
      const before = site.count('/rows')
      site.routes['/moved'] = () => ({ body: fragment(site.rows), headers })
      site.answer = () => ({ status: 303, headers: { location: '/moved' } })
      await site.add('later')
      await site.assertRows()
      // The replacement has the usual attributes.
      if (swap === 'innerHTML') expect(site.count('/rows')).toBe(before + 1)
      expect(site.printed).toEqual([])
    })

    test('sends its name in no request, and keeps the fields beside it', async () => {
      const site = await start(`<fieldset hx-post="/add" hx-trigger="click" hx-swap="none">
        ${element([])}<input name="title" value="undefined"><input name="team:7" value="a"></fieldset>`)
      const bodies = []
      site.routes['/add'] = async (request) => void bodies.push(await text(request))
      await site.assertRows()
      await site.page.click('input')
      await expect
        .poll(() => bodies)
        .toEqual([library === 'htmx-4' ? 'title=undefined&team%3A7=a' : ''])
      expect(site.requests.filter(({ query }) => query)).toEqual([])
    })

    test('shows the last message of a burst that throttle cuts short', async () => {
      const site = await start(element([]).replace(':message', ':message throttle:0.5s'))
      await site.assertRows()
      await site.add('first')
      await site.assertRows()
      await site.add('last')
      await site.assertRows()
    })

    test('loads in content that htmx adds while the channel is live', async () => {
      const site = await start(`<respcast-channel name="team:7"></respcast-channel>
        <button hx-get="/element" hx-swap="outerHTML">More</button>`)
      await site.assertStatus('live')
      await site.page.click('button')
      await site.assertRows()
    })

    test("gets a member's event that has this tab's id, and skips its own", async () => {
      const site = await start('<respcast-channel name="plain:7"></respcast-channel>')
      await site.assertStatus('live')
      const socket = await site.page.evaluate(`globalThis.seen = []
        addEventListener('respcast:event:said', ({ detail }) => seen.push(detail))
        const { client } = document.querySelector('respcast-channel')
        client.emit('plain:7', 'said', 'own').then(() => client.socketId)`)
      const forged = { event: 'said', data: 'forged', socket }
      await site.connectAs('bob').publish('plain:7', forged, { retry: true })
      await expect.poll(() => site.page.evaluate('seen')).toEqual(['forged'])
    })

    test("keeps the tab's own row, whose event it skips, against an older reload", async () => {
      const site = await start(`${element([])}
        <button hx-post="/add" hx-target="ul" hx-swap="beforeend">Add</button>`)
      site.routes['/add'] = async ({ headers }) => {
        site.rows.push('own')
        await site.publish(JSON.stringify({ event: 'added', socket: headers['x-socket-id'] }))
        return '<li>own</li>'
      }
      await site.assertRows()
      await site.page.waitForTimeout(500)
      const before = site.count('/rows')
      await site.page.click('button')
      await site.assertRows()
      await site.page.waitForTimeout(200)
      expect(site.count('/rows')).toBe(before)

      const slow = gate()
      site.answer = slow.pass
      await site.add('other')
      await slow.reached
      await site.page.click('button')
      await expect.poll(() => site.page.getByText('own').count()).toBe(2)
      slow.open()
      await site.assertRows()
    })
  })
})

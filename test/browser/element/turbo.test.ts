import { expect, test } from 'vitest'
import { describeInChromium } from '../chromium.ts'
import { gate, META, pageWith, startSite } from './site.ts'

const item = (row) => `<li id="${row}">${row}</li>`
const stream = (action, html) =>
  `<turbo-stream action="${action}" target="rows"><template>${html}</template></turbo-stream>`
const asStream = (body) => ({ type: 'text/vnd.turbo-stream.html', body })

const FORGED = stream('append', `${item('forged')}<script src="/forged.js"></script>`)
const WARNING = expect.stringContaining('"chat:7"')
const CLIENT = "document.querySelector('respcast-channel').client"

describeInChromium('<respcast-channel> with Turbo', (browser) => {
  async function start({
    name = 'team:7',
    attribute = 'turbo="/rows"',
    inner = '',
    head = '',
    answer = (each) => each,
  } = {}) {
    const render = () => {
      const body = `<respcast-channel name="${name}" ${attribute}>${inner}</respcast-channel>
        <ul id="rows">${site.rows.map(item).join('')}</ul><a href="/other">Other</a>`
      const meta = META.replace('>', ` data-user="${site.user}">`) + head
      return pageWith(body, { libraries: ['turbo'], meta })
    }
    const site = await startSite(
      browser(),
      {
        '/': render,
        '/other': render,
        '/rows': () => site.answer(asStream(stream('update', site.rows.map(item).join('')))),
      },
      { hasSenders: true },
    )
    site.answer = answer
    await site.open()
    // Action Cable publishes a stream as a JSON string.
    const add = (row) => (
      site.rows.push(row),
      site.publish(JSON.stringify(stream('append', item(row))), name)
    )
    return Object.assign(site, { add })
  }

  test('renders streams, which wait for a slow reload', async () => {
    const slow = gate()
    const site = await start({ answer: slow.pass })
    await slow.reached
    await site.add('newer')
    await site.page.waitForTimeout(100)
    slow.open()
    await site.assertRows()
    site.rows.push('plain')
    await site.publish(stream('append', item('plain')))
    await site.assertRows()
    expect([site.count('/rows'), site.printed]).toEqual([1, []])
  })

  test.each([
    [{ status: 502, body: 'Bad Gateway' }, 'answered 502'],
    [{ body: '<h1>Sign in</h1>' }, 'expected text/vnd.turbo-stream.html'],
  ])('repeats a reload that gets %j', async (failure, cause) => {
    const site = await start({ answer: () => failure })
    await expect.poll(() => site.printed.join('\n')).toContain(cause)
    await site.assertStatus('pending')
    site.rows.push('unpublished')
    site.answer = (each) => each
    await site.assertRows()
    await site.assertStatus('live')
  })

  test('is pending after a reload that hangs, and repeats it', async () => {
    const site = await start()
    await expect.poll(() => site.count('/rows')).toBe(1)
    await site.page.clock.install()
    const never = gate()
    site.answer = never.pass
    await site.page.reload()
    await never.reached
    await site.page.clock.fastForward(30_000)
    await site.assertStatus('pending')
    site.rows.push('unpublished')
    site.answer = (each) => each
    await site.assertRows()
    await site.assertStatus('live')
  })

  test('with max-age, shows a row that was never published', async () => {
    const site = await start({ attribute: 'turbo="/rows" max-age="1"' })
    await site.assertStatus('live')
    site.rows.push('unpublished')
    await site.assertRows()
  })

  test("reloads with Turbo's Accept header, and with one that tells it from a visit", async () => {
    const site = await start()
    await expect
      .poll(() => site.requests.find(({ url }) => url === '/rows')?.headers)
      .toMatchObject({
        accept: 'text/vnd.turbo-stream.html, text/html, application/xhtml+xml',
        'respcast-reload': 'true',
      })
  })

  test.each([{ status: 401 }, { status: 302, headers: { location: '/other' } }])(
    'shows the end of a session whose reload gets $status',
    async (failure) => {
      const slow = gate()
      const site = await start({ answer: () => slow.pass(failure) })
      await slow.reached
      site.user = null
      slow.open()
      await site.assertStatus('denied')
    },
  )

  test('shows the end of a session whose reload is redirected to another origin', async () => {
    const slow = gate()
    const site = await start({
      async answer() {
        await slow.pass()
        const location = new URL('/other', site.page.url().replace('127.0.0.1', 'localhost')).href
        return { status: 302, headers: { location } }
      },
    })
    await slow.reached
    site.user = null
    slow.open()
    await site.assertStatus('denied')
  })

  test('gives Turbo nothing without the attribute', async () => {
    const site = await start({ attribute: '' })
    await site.assertStatus('live')
    await site.page.evaluate(`globalThis.arrived = new Promise((resolve) =>
      document.addEventListener('respcast:message', () => setTimeout(resolve, 100))), 0`)
    await site.add('unwanted')
    await site.page.evaluate('arrived')
    expect(await site.page.locator('li').count()).toBe(0)
  })

  /** A channel that pages may publish to. `rendered` counts the streams of pages that reach Turbo. */
  async function startChat({ channel = 'chat:7', ...options } = {}) {
    const site = await start({ name: channel, ...options })
    await site.assertStatus('live')
    await site.page.evaluate(`globalThis.rendered = 0
      addEventListener('turbo:before-stream-render', ({ target }) => {
        if (target.innerHTML.includes('forged')) rendered++
      })`)
    const member = site.connectAs('bob')
    await member.subscribe(channel, () => undefined).ready
    return Object.assign(site, {
      member,
      forge: (payload = FORGED) => member.publish(channel, Buffer.from(payload)),
      rendered: () => site.page.evaluate('rendered'),
    })
  }

  const WAYS = {
    'as text': (site) => site.forge(),
    'as a JSON string': (site) => site.forge(JSON.stringify(FORGED)),
    'with retry': (site) => site.member.publish('chat:7', FORGED, { retry: true }),
    'over HTTP': async (site) => {
      const token = await site.respcast.token('bob', { channels: ['chat:7'] })
      const init = { method: 'POST', headers: { authorization: `Bearer ${token}` }, body: FORGED }
      await fetch(`${site.origin}/respcast/publish/chat:7`, init)
    },
    'through a hook that replaces it': (site) => {
      site.respcast.onPublish('chat:{id}', () => ({ payload: FORGED }))
      return site.forge('hello')
    },
    'from the page itself': (site) =>
      site.page.evaluate(`${CLIENT}.publish('chat:7', ${JSON.stringify(FORGED)})`),
    'in a replay': async (site) => {
      await site.page.evaluate(`${CLIENT}.disconnect()`)
      await site.forge()
      await site.page.evaluate(`${CLIENT}.connect()`)
    },
  }

  test.each(Object.keys(WAYS))("reloads instead of rendering a page's stream %s", async (way) => {
    const site = await startChat()
    await expect.poll(() => site.count('/rows')).toBe(1)
    site.rows.push('stored')
    await WAYS[way](site)
    await site.assertRows()
    await site.add('from the backend')
    await site.assertRows()
    expect([await site.rendered(), site.count('/rows'), site.printed]).toEqual([0, 2, [WARNING]])
  })

  test.each(['plain:7', 'anonymous:7'])(
    "runs no page's script on %s, which records no senders, and names the rule",
    async (channel) => {
      const site = await startChat({ channel })
      await expect.poll(() => site.count('/rows')).toBe(1)
      site.rows.push('stored')
      await site.forge()
      await site.assertRows()
      await site.add('from the backend')
      await site.assertRows()
      expect([await site.rendered(), site.count('/forged.js'), site.printed]).toEqual([
        0,
        0,
        [expect.stringMatching(`"${channel}".*sender yes`)],
      ])
    },
  )

  test('renders the streams of a replay', async () => {
    const site = await startChat()
    await expect.poll(() => site.count('/rows')).toBe(1)
    await site.page.evaluate(`${CLIENT}.disconnect()`)
    await site.add('while offline')
    await site.page.evaluate(`${CLIENT}.connect()`)
    await site.assertRows()
    expect([site.count('/rows'), site.printed]).toEqual([1, []])
  })

  test('answers a flood during a reload with one more reload, and one warning', async () => {
    const site = await startChat()
    await expect.poll(() => site.count('/rows')).toBe(1)
    const slow = gate()
    site.answer = slow.pass
    await site.forge()
    await expect.poll(() => site.count('/rows')).toBe(2)
    for (let count = 0; count < 30; count++) await site.forge()
    await site.page.waitForTimeout(500)
    expect(site.count('/rows')).toBe(2)
    site.rows.push('stored')
    slow.open()
    await site.assertRows()
    await site.page.waitForTimeout(700)
    expect([await site.rendered(), site.count('/rows'), site.printed]).toEqual([0, 3, [WARNING]])
  })

  test.each(['replace', 'morph'])(
    "does not loop if a page's stream causes a refresh that must %s",
    async (method) => {
      const site = await startChat({
        head: `<meta name="turbo-refresh-method" content="${method}">`,
        answer: () => asStream(''),
      })
      await expect.poll(() => site.count('/rows')).toBe(1)
      site.answer = () => asStream('<turbo-stream action="refresh"></turbo-stream>')
      site.rows.push('stored')
      await site.forge()
      await site.assertRows()
      await site.page.waitForTimeout(700)
      expect([await site.rendered(), site.count('/'), site.printed]).toEqual([0, 2, [WARNING]])
    },
  )

  test("passes a page's messages to listeners, but not to the Turbo of an outer element", async () => {
    const inner = `<respcast-channel name="chat:7"></respcast-channel>
      <respcast-channel name="chat:7" turbo></respcast-channel>`
    const site = await startChat({ name: 'team:7', inner })
    await expect.poll(() => site.page.locator('[status=live]').count()).toBe(3)
    await site.page.evaluate(`globalThis.seen = []
      for (const type of ['message', 'event:message', 'stale'])
        addEventListener('respcast:' + type, () => seen.push(type))`)
    const seen = () => site.page.evaluate('seen.toSorted().join()')
    await site.member.emit('chat:7', 'message', FORGED)
    await site.page.waitForTimeout(500)
    await expect.poll(seen).toBe('event:message,event:message,message,message')
    await site.forge()
    await expect.poll(seen).toContain('message,message,message,message,stale')
    expect([await site.rendered(), site.count('/rows')]).toEqual([0, 1])
  })

  test.each(['replace', 'morph'])(
    'follows page refreshes that %s, without a loop',
    async (method) => {
      const refresh = '<turbo-stream action="refresh"></turbo-stream>'
      const site = await start({
        head: `<meta name="turbo-refresh-method" content="${method}">`,
        answer: () => asStream(refresh),
      })
      await expect.poll(() => site.count('/')).toBe(2)
      await site.page.waitForTimeout(700)
      expect(site.count('/')).toBe(2)
      // Turbo ignores a refresh during a visit.
      await site.page.waitForFunction(() => !globalThis.Turbo.navigator.currentVisit)
      site.rows.push('refreshed')
      await site.publish(JSON.stringify(refresh))
      await site.assertRows()
      await site.assertStatus('live')
    },
  )

  test('reloads a page that Turbo restores from its cache', async () => {
    const site = await start()
    await expect.poll(() => site.count('/rows')).toBe(1)
    await site.page.click('a')
    await expect.poll(() => site.count('/rows')).toBe(2)
    await site.add('while away')
    await site.assertRows()
    await site.page.goBack()
    await expect.poll(() => site.count('/rows')).toBe(3)
    await site.assertRows()
  })

  test('connects as the user of the next page', async () => {
    const site = await start()
    const user = () =>
      site.page.evaluate("document.querySelector('respcast-channel').client.identity?.user")
    await expect.poll(user).toBe('jwt:ann')
    site.user = 'bob'
    await site.page.click('a')
    await expect.poll(user).toBe('jwt:bob')
    await site.assertStatus('live')
  })
})

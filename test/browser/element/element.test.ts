import { SignJWT } from 'jose'
import { expect, onTestFinished, test, vi } from 'vitest'
import { describeInChromium } from '../chromium.ts'
import { META, pageWith, startSite } from './site.ts'

const ELEMENT = '<respcast-channel name="team:7"></respcast-channel>'
const TYPES = ['stale', 'message', 'event:moved', 'event:stale', 'event:click']

/** Records events at the document, in `seen`. */
const record = (page) =>
  page.addInitScript(`globalThis.seen = []
    for (const type of ${JSON.stringify(TYPES)})
      document.addEventListener('respcast:' + type, ({ detail }) => seen.push([type, detail]))
    document.addEventListener('click', () => seen.push('click'))`)

const withMeta = (attributes) => META.replace('>', ` ${attributes}>`)

describeInChromium('<respcast-channel>', (browser) => {
  test('dispatches staleness, messages and named events, and inserts nothing', async () => {
    const site = await startSite(
      browser(),
      { '/': () => pageWith(ELEMENT) },
      { policy: "require-trusted-types-for 'script'" },
    )
    await record(site.page)
    await site.open()
    await site.assertStatus('live')
    const events = ['moved', 'stale', 'click'].map((event) => ({ event, data: { id: 3 } }))
    for (const payload of [
      '<img src=x>',
      '',
      '"<b>"',
      ...events.map((each) => JSON.stringify(each)),
    ])
      await site.publish(payload)
    await expect
      .poll(() => site.page.evaluate('seen'))
      .toEqual([
        ['stale', null],
        ['message', '<img src=x>'],
        ['message', ''],
        ['message', '<b>'],
        ...events.flatMap((each) => [
          ['message', each],
          [`event:${each.event}`, each.data],
        ]),
      ])
    expect([await site.page.innerHTML('respcast-channel'), site.printed]).toEqual(['', []])
  })

  test.each(['', 'await null'])('a listener replaces it once, after "%s"', async (wait) => {
    const site = await startSite(browser(), { '/': () => pageWith(ELEMENT) })
    await site.page.addInitScript(`globalThis.count = 0
      document.addEventListener('respcast:stale', async ({ target }) => {
        ${wait}
        if (++count < 20) target.outerHTML = '${ELEMENT}'
      })`)
    await site.open()
    await site.assertStatus('live')
    expect(await site.page.evaluate('count')).toBe(1)
  })

  test('shares one connection, and subscribes only while it is in the document', async () => {
    const body = ELEMENT + ELEMENT.replace(':7', ':8') + ELEMENT
    const meta = withMeta('data-prefix="app:"')
    const site = await startSite(browser(), { '/': () => pageWith(body, { meta }) })
    const sockets = []
    site.page.on('websocket', (socket) => sockets.push(socket))
    await site.open()
    const receivers = () => Promise.all([7, 8, 9].map((id) => site.publish('', `app:team:${id}`)))
    await expect.poll(receivers).toEqual([1, 1, 0])
    expect(site.count('/token')).toBe(1)
    await site.page.evaluate(`const [first, second] = document.querySelectorAll('respcast-channel')
      first.remove()
      second.setAttribute('name', 'team:9')`)
    await expect.poll(receivers).toEqual([1, 0, 1])
    await site.page.evaluate('document.body.replaceChildren()')
    await expect.poll(receivers).toEqual([0, 0, 0])
    expect(sockets).toHaveLength(1)
  })

  test('shows a removal and a logout, returns from both, and keeps its attributes', async () => {
    const site = await startSite(browser(), { '/': () => pageWith(ELEMENT) })
    const error = () => site.page.getAttribute('respcast-channel', 'error')
    await record(site.page)
    await site.open()
    await site.assertStatus('live')
    site.closed.add('7')
    await site.respcast.recheck('ann')
    await site.assertStatus('denied')
    expect(await error()).toBe('You do not have access.')
    site.closed.clear()
    await site.respcast.recheck('ann')
    await site.assertStatus('live')
    expect(await error()).toBeNull()
    await expect.poll(() => site.page.evaluate('seen.length')).toBe(2)
    await site.page.evaluate("document.querySelector('respcast-channel').removeAttribute('status')")
    await site.assertStatus('live')
    site.user = null
    await site.respcast.recheck('ann')
    await expect.poll(error).toBe('You are not signed in.')
    await site.assertStatus('denied')
    site.user = 'ann'
    const focus = () => site.page.evaluate("dispatchEvent(new Event('focus'))").then(error)
    await expect.poll(focus).toBeNull()
    await site.assertStatus('live')
  })

  test('sends the current value of the CSRF cookie', async () => {
    const meta = withMeta('data-csrf-cookie="XSRF-TOKEN" data-csrf-header="X-XSRF-TOKEN"')
    const site = await startSite(browser(), { '/': () => pageWith(ELEMENT, { meta }) })
    const sent = () => site.requests.findLast(({ url }) => url === '/token').headers['x-xsrf-token']
    await site.page.addInitScript(
      "document.cookie = 'OTHER-XSRF-TOKEN=no'; document.cookie = 'XSRF-TOKEN=old%3D'",
    )
    await site.open()
    await site.assertStatus('live')
    expect(sent()).toBe('old=')
    await site.page.evaluate("document.cookie = 'XSRF-TOKEN=new'")
    await site.respcast.recheck('ann')
    await expect.poll(sent).toBe('new')
  })

  test.each([
    ['a numeric subject', { sub: 42 }, 0, "'sub' claim must be a string"],
    ['a clock that is ahead', {}, 60, /in the future, by \d+ s. Check the issuer's clock/],
    ['a clock that is far behind', {}, -3600, 'already expired: check the clock'],
  ])('names the cause for a token route with %s', async (_name, claims, skewSeconds, cause) => {
    const secret = 'x'.repeat(32)
    vi.stubEnv('RESPCAST_JWT_SECRET', secret)
    onTestFinished(() => void vi.unstubAllEnvs())
    const iat = Date.now() / 1000 + skewSeconds
    const token = await new SignJWT({ iss: 'respcast', aud: 'respcast', sub: '42', ...claims })
      .setProtectedHeader({ alg: 'HS256' })
      .setIssuedAt(iat)
      .setExpirationTime(iat + 900)
      .sign(Buffer.from(secret))
    const site = await startSite(browser(), {
      '/': () => pageWith(ELEMENT, { meta: META.replace('/token', '/own') }),
      '/own': () => token,
    })
    await site.open()
    await site.assertStatus('denied')
    await expect.poll(() => site.printed.join('\n')).toMatch(cause)
  })

  test.each([
    ['no meta tag', ELEMENT, '', 'needs <meta name="respcast"'],
    ['no name', '<respcast-channel></respcast-channel>', META, 'needs a name'],
    ['no Turbo', ELEMENT.replace('>', ' turbo>'), META, 'needs Turbo'],
    ['a max-age of 1m', ELEMENT.replace('>', ' max-age="1m">'), META, 'needs seconds in max-age'],
    ['half of the CSRF setup', ELEMENT, withMeta('data-csrf-cookie="a"'), 'data-csrf-header'],
    ['another user', ELEMENT, withMeta('data-user="bob"'), 'User mismatch'],
    ['an unknown channel', ELEMENT.replace('team', 'teem'), META, '"teem:7" is denied'],
  ])('is denied with %s, and the console says why', async (_name, body, meta, cause) => {
    const site = await startSite(browser(), { '/': () => pageWith(body, { meta }) })
    await site.open()
    await site.assertStatus('denied')
    await expect.poll(() => site.printed.join('\n')).toContain(cause)
  })
})

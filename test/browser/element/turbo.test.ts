import { expect, test } from 'vitest'
import { describeInChromium } from '../chromium.ts'
import { gate, META, pageWith, startSite } from './site.ts'

const item = (row) => `<li id="${row}">${row}</li>`
const stream = (action, html) =>
  `<turbo-stream action="${action}" target="rows"><template>${html}</template></turbo-stream>`
const asStream = (body) => ({ type: 'text/vnd.turbo-stream.html', body })

describeInChromium('<respcast-channel> with Turbo', (browser) => {
  async function start({ attribute = 'turbo="/rows"', head = '', answer = (each) => each } = {}) {
    const render = () => {
      const body = `<respcast-channel name="team:7" ${attribute}></respcast-channel>
        <ul id="rows">${site.rows.map(item).join('')}</ul><a href="/other">Other</a>`
      const meta = META.replace('>', ` data-user="${site.user}">`) + head
      return pageWith(body, { libraries: ['turbo'], meta })
    }
    const site = await startSite(browser(), {
      '/': render,
      '/other': render,
      '/rows': () => site.answer(asStream(stream('update', site.rows.map(item).join('')))),
    })
    site.answer = answer
    await site.open()
    // Action Cable publishes a stream as a JSON string.
    const add = (row) => (
      site.rows.push(row),
      site.publish(JSON.stringify(stream('append', item(row))))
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
    site.rows.push('unpublished')
    site.answer = (each) => each
    await site.assertRows()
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

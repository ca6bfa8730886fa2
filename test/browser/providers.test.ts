import { fileURLToPath } from 'node:url'
import type { BrowserContext, Page } from 'playwright-core'
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { TEXTS } from '../../web/bindings/store/error-text.ts'
import { variants } from '../support/variants.ts'
import { Bed } from './bed.ts'
import { describeInChromium } from './chromium.ts'
import { bundle, inPage, openWindow } from './client-page.ts'

const DIST = fileURLToPath(new URL('../../dist/', import.meta.url))

/** The same room in both frameworks. `show` changes its props, and `renders` records "user|text" of each rendering. */
const APP = `
  import * as React from 'react'
  import { flushSync } from 'react-dom'
  import { createRoot } from 'react-dom/client'
  import * as Vue from 'vue'
  import * as hooks from '${DIST}react/react.js'
  import * as composables from '${DIST}vue/vue.js'

  const app = (globalThis.app = { renders: [], sockets: [], clients: new Set(), drafts: 0, toasts: [], events: [] })
  globalThis.WebSocket = class extends WebSocket {
    constructor(...args) {
      super(...args)
      app.sockets.push(this)
    }
  }
  app.open = () => app.sockets.filter(({ readyState }) => readyState < 2).length
  const props = Vue.shallowRef({ from: 'now', initial: [] })
  const connection = ({ user, options }) => ({
    url: location.origin, token: '/api/token', user, codec: 'text', reconnect: { baseMs: 10, maxMs: 200 }, ...options,
  })
  const reaction = ({ reloadOnGap }) => ({
    reloadOnGap,
    reduce: (lines, { subject, data }) => [...lines, subject ? subject + ':' + data : data],
    onGap: async () => reloadOnGap || show(await refresh()),
  })
  const listed = { on: { moved: (data) => app.events.push(data) }, onStale: (name) => app.events.push(name) }
  function record(user, room, parts) {
    const text = room.loading ? 'loading' : (room.error ?? 'room ' + room.value)
    Object.assign(app, parts).renders.push(user + '|' + text)
    app.clients.add(parts.client)
    return text
  }

  const never = new Promise(() => {})
  function ReactRoom({ user, from, initial, isSuspended, ...rest }) {
    const [draft] = React.useState(() => ++app.drafts)
    hooks.usePresence('room')
    hooks.useSubscription([...(rest.list ?? [])], listed)
    hooks.useSubscription('room', { onMessage: ({ data }) => app.toasts.push(user + ':' + data), on: { gap() {} } })
    const room = hooks.useChannel('room', { ...structuredClone({ from, initial }), ...reaction(rest) })
    const parts = { draft, client: hooks.useRespcast(), ...hooks.usePublish('room') }
    if (isSuspended) React.use(never)
    return record(user, room, parts)
  }
  const VueRoom = {
    setup() {
      const draft = ++app.drafts
      const client = composables.useRespcast()
      composables.usePresence('room')
      composables.useSubscription(() => props.value.list, listed)
      composables.useSubscription('room', { onMessage: ({ data }) => app.toasts.push(props.value.user + ':' + data), on: { gap() {} } })
      const room = composables.useChannel('room', {
        from: () => props.value.from, initial: Vue.computed(() => props.value.initial), ...reaction(props.value),
      })
      const { publish, emit, error } = composables.usePublish('room')
      return () => record(props.value.user, room.value, { draft, client, publish, emit, error: error.value })
    },
  }
  const VueApp = {
    render() {
      const { isHidden, key } = props.value
      const provider = Vue.h(composables.RespcastProvider, connection(props.value), () => Vue.h(VueRoom))
      return Vue.h(Vue.KeepAlive, { key }, () => (isHidden ? null : provider))
    },
  }

  let root
  globalThis.show = (change) => {
    const { framework, isGone, isHidden, key, ...rest } = (props.value = { ...props.value, ...change })
    if (framework === 'Vue') return Vue.render(isGone ? null : Vue.h(VueApp), document.body)
    const h = React.createElement
    const provider = h(hooks.RespcastProvider, { ...connection(rest), key }, h(ReactRoom, rest))
    const activity = h(React.Activity, { mode: isHidden ? 'hidden' : 'visible' }, h(React.Suspense, {}, provider))
    root ??= createRoot(document.body)
    flushSync(() => root.render(h(React.StrictMode, {}, isGone ? null : activity)))
  }
`

describeInChromium('a provider that owns its client', (browser) => {
  let script: string
  let bed: Bed
  let context: BrowserContext
  let page: Page
  let errors: string[]

  beforeAll(async () => {
    script = await bundle(APP)
  })

  beforeEach(async () => {
    errors = []
    bed = await Bed.start({ presence: 'room', history: 'room count 2 sender yes' })
    context = await openWindow(browser())
    await context.route('**/api/token', async (route) => {
      const user = (await route.request().headerValue('cookie'))?.replace('user=', '') ?? ''
      const channels = [user === 'outsider' ? 'other' : 'room', 'list:*']
      await route.fulfill({ body: await bed.server.mint(user, { channels, presence: channels }) })
    })
    page = await openTab()
  })

  afterEach(async () => {
    const printed = [...errors]
    await context.close()
    await bed.stop()
    expect(printed).toEqual([])
  })

  async function openTab(): Promise<Page> {
    const tab = await context.newPage()
    await tab.goto(`${new URL(bed.server.url).origin}/client/client.js`)
    tab.on('pageerror', (error) => errors.push(String(error)))
    tab.on(
      'console',
      (line) =>
        line.type() === 'error' &&
        !line.location().url.endsWith('.ico') &&
        errors.push(line.text()),
    )
    await tab.evaluate('document.body.replaceChildren()')
    await tab.addScriptTag({ content: script })
    return tab
  }

  const show = (props: object, tab = page) => tab.evaluate(`show(${JSON.stringify(props)})`)
  const expectText = (text: string, tab = page) =>
    inPage(tab, 'document.body.textContent').toBe(text)

  async function signIn(user: string, props: object = {}, tab = page): Promise<void> {
    await tab.evaluate(`document.cookie = 'user=${user}; path=/'`)
    await show({ user, ...props }, tab)
  }

  async function position(): Promise<string> {
    return /\d+-\d+/.exec(await bed.command('XPOSITION'))?.[0] ?? ''
  }

  async function miss(...payloads: string[]): Promise<void> {
    await page.evaluate('app.client.disconnect()')
    for (const payload of payloads) await bed.publish('room', payload)
    await page.evaluate('app.client.connect()')
  }

  describe.each(['React', 'Vue'])('in %s', (framework) => {
    async function enter(): Promise<void> {
      await signIn('ann', { framework })
      await expectText('room ')
    }

    test('a list keeps the channels that stay, and a cursor renders nothing', async () => {
      await enter()
      await show({ list: ['room', 'list:a'] })
      await inPage(page, 'app.events.join()').toBe('room,list:a')
      await show({ list: ['list:b', 'room'] })
      await inPage(page, 'app.events.join()').toBe('room,list:a,list:b')
      const renders = await page.evaluate('app.renders.length')
      expect(await page.evaluate(`app.emit('moved', 'own', { latest: true })`)).toBe(true)
      expect(await page.evaluate('app.renders.length')).toBe(renders)
      for (const [name, data] of [
        ['list:a', 1],
        ['room', 2],
        ['list:b', 2],
        ['list:b', 3],
      ])
        await bed.publish(name, JSON.stringify({ event: 'moved', data, id: 'x' }))
      await inPage(page, 'app.events.slice(3)').toEqual([2, 3])
    })

    test.each([true, false])(
      'the next user posts as themselves, and sees nothing of the last (sign-out between: %s)',
      async (signsOut) => {
        await enter()
        await page.evaluate(`app.publish('secret')`)
        await expectText('room ann:secret')
        const draft = await page.evaluate('globalThis.stale = app.publish, app.draft')
        if (signsOut) {
          await show({ user: null })
          await expectText(TEXTS.signedOut)
          expect(await page.evaluate('app.open()')).toBe(0)
        }
        await signIn('bob')
        await expectText('room ')
        expect(await page.evaluate(`Promise.all([stale('late'), app.publish('hi')])`)).toEqual([
          false,
          true,
        ])
        await expectText('room bob:hi')
        expect(await page.evaluate('app.draft')).not.toBe(draft)
        expect(await page.evaluate('app.renders.join(" ")')).not.toMatch(/(bob|null)\|room ann/)
        expect(await page.evaluate('[app.sockets.length, app.open()]')).toEqual([2, 1])
      },
    )

    test('the first sign-in keeps the client and the state of the children', async () => {
      await show({ framework })
      await expectText('loading')
      await show({ user: null })
      await expectText(TEXTS.signedOut)
      const draft = await page.evaluate('app.draft')
      await enter()
      expect(await page.evaluate('[app.draft, app.clients.size, app.sockets.length]')).toEqual([
        draft,
        1,
        1,
      ])
    })

    test('a user who is undefined for a while keeps the state of the children', async () => {
      await enter()
      const draft = await page.evaluate('app.draft')
      await page.evaluate('show({ user: undefined })')
      await inPage(page, 'app.open()').toBe(0)
      await bed.publish('room', 'a')
      await show({ user: 'ann' })
      await expectText('room a')
      expect(await page.evaluate('[app.draft, app.clients.size]')).toEqual([draft, 1])
    })

    test('five messages in a row give five callbacks', async () => {
      await enter()
      await page.evaluate(
        `Promise.all([...'12345'].map((text) => app.client.publish('room', text)))`,
      )
      await expectText('room ann:1,ann:2,ann:3,ann:4,ann:5')
      await inPage(page, 'app.toasts.join()').toBe('ann:1,ann:2,ann:3,ann:4,ann:5')
    })

    test('the snapshot of another page replaces the rows, also at the same position', async () => {
      const from = await position()
      await signIn('ann', { framework, from, initial: ['first'] })
      await expectText('room first')
      for (const rows of ['third', 'first', 'fourth', 'third', 'second']) {
        await show({ from, initial: [rows] })
        await expectText(`room ${rows}`)
      }
      await bed.publish('room', 'a')
      await expectText('room second,a')
    })

    test('hiding, remounting as in a hot reload, and unmounting leave no socket', async () => {
      await enter()
      await show({ isHidden: true })
      await inPage(page, 'app.open()').toBe(0)
      await bed.publish('room', 'a')
      await show({ isHidden: false })
      await expectText('room a')
      await show({ key: 1 })
      await expectText('room ')
      expect(await page.evaluate('app.open()')).toBe(1)
      await show({ isGone: true })
      await inPage(
        page,
        '[app.open(), ...[...app.clients].map(({ state }) => state.status)]',
      ).toEqual([0, 'closed', 'closed'])
    })

    test('a refresh after a gap fills the hole, also on a return to a cached page', async () => {
      const cached = { from: await position(), initial: ['a'] }
      const rows = ['a', 'b', 'c', 'd']
      await page.exposeFunction('refresh', async () => ({ from: await position(), initial: rows }))
      await signIn('ann', { framework, ...cached })
      await expectText('room a')
      await miss('b', 'c', 'd')
      await expectText('room a,b,c,d')
      rows.push('e')
      await bed.publish('room', 'e')
      await expectText('room a,b,c,d,e')
      await show({ ...cached, key: 1 })
      await expectText('room a,b,c,d,e')
    })

    test('reloadOnGap shows the kept messages', async () => {
      await signIn('ann', { framework, from: { last: 50 }, reloadOnGap: true })
      await expectText('room ')
      await miss('a', 'b', 'c')
      await expectText('room b,c')
    })

    test('a room that is denied from the start is shown, and not printed', async () => {
      await signIn('outsider', { framework })
      await expectText(TEXTS.noAccess)
      await page.evaluate(`app.client.call('PING')`)
    })

    const LONG = 'Please read the rules. '.repeat(10).trim()
    test.each([
      ['a removal', ['CHANNEL', 'room', 'PERSIST', 'MESSAGE', 'Bye'], 'Bye', 'online'],
      ['a removal without a message', ['CHANNEL', 'room', 'PERSIST'], TEXTS.noAccess, 'online'],
      ['a ban', ['SUB', 'ann', 'HARD', 'PERSIST', 'MESSAGE', LONG], LONG, 'denied'],
    ])('%s is shown, and not printed', async (_name, words, text, status) => {
      await enter()
      expect(await bed.command('TOKEN', 'REVOKE', ...words)).not.toMatch(/^-/)
      await expectText(text)
      await inPage(page, 'app.client.state.status').toBe(status)
      await expectText(text)
    })

    test("a mute's message is the error of a publish", async () => {
      await enter()
      await bed.command(
        'TOKEN',
        'REVOKE',
        'CHANNEL',
        'room',
        'PERSIST',
        'ONLY',
        'PUBLISH',
        'MESSAGE',
        Buffer.from('Ruhe für heute').toString('latin1'),
      )
      expect(await page.evaluate(`app.publish('a')`)).toBe(false)
      await inPage(page, 'app.error').toBe('Ruhe für heute')
    })
  })

  test('Suspense opens no socket early, and leaves none', async () => {
    await signIn('ann', { isSuspended: true })
    for (const isSuspended of [false, true, false, true]) {
      await show({ isSuspended })
      await expectText(isSuspended ? '' : 'room ')
    }
    await show({ isGone: true })
    await inPage(page, '[app.sockets.length, app.open()]').toEqual([1, 0])
  })

  test.each(
    variants(
      [
        [{}, 1],
        [{ tokenInBand: true }, 1],
        [{ share: 'tabs', tabsWorker: '/client/tabs-worker.js' }, 0],
        [{ share: 'tabs', tabsWorker: '/client/tabs-worker.js', tokenInBand: true }, 0],
      ],
      (_, at) => at === 0 || at === 3,
    ),
  )('with %j, a tab never sends as the user of another tab', async (options, sockets) => {
    await signIn('ann', { options })
    await expectText('room ')
    expect(await page.evaluate('app.sockets.length')).toBe(sockets)
    const other = await openTab()
    await signIn('bob', { options }, other)
    await expectText('room ', other)
    await page.evaluate(`app.publish('a')`)
    await page.evaluate('app.client.refreshToken().catch(() => {})')
    expect(await page.evaluate(`app.publish('b')`)).toBe(false)
    await expectText(TEXTS.otherUser)
    await other.evaluate(`app.publish('c')`)
    await expectText('room ann:a,bob:c', other)
  })
})

import type { BrowserContext, Page } from 'playwright-core'
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { Bed } from './bed.ts'
import { describeInChromium } from './chromium.ts'
import { bundleFrameworks, inPage, openClient, openWindow, REACT_LINES } from './client-page.ts'

const GRANTS = { channels: ['*'], presence: ['*'] }

describeInChromium('the built bindings', (browser) => {
  let frameworks: string
  let bed: Bed
  let context: BrowserContext

  beforeAll(async () => {
    frameworks = await bundleFrameworks()
  })

  beforeEach(async () => {
    bed = await Bed.start({ history: 'room:*', presence: 'lobby' })
    context = await openWindow(browser())
  })

  afterEach(() => bed.stop())

  async function open(options: object = {}): Promise<Page> {
    const token = await bed.server.mint('ann', GRANTS)
    const page = await openClient(context, bed.server.httpPort, { token, ...options })
    await page.addScriptTag({ content: frameworks })
    await page.evaluate(REACT_LINES)
    return page
  }

  async function publish(...payloads: string[]): Promise<void> {
    for (const payload of payloads) await bed.publish('room:1', payload)
  }

  function expectLines(page: Page, lines: string): Promise<void> {
    const value = lines.split('')
    return inPage(page, 'shown').toMatchObject({ value, loading: false, hasGap: false })
  }

  /** Shows the channel from a position, with five messages before a reconnect and three after it. @returns The position. */
  async function followAcrossReconnect(page: Page): Promise<string> {
    await publish('0')
    const from = await page.evaluate<string>('client.position()')
    await page.evaluate(`render(h(Lines, { name: 'room:1', from: '${from}' }))`)
    await publish(...'12345'.split(''))
    await expectLines(page, '12345')
    expect(await bed.command('CLIENT', 'KILL', 'USER', 'jwt:ann')).toBe(':1\r\n')
    await publish('6', '7', '8')
    await expectLines(page, '12345678')
    return from
  }

  test('React: a component that mounts again from the same position gets every message', async () => {
    const page = await open()
    const from = await followAcrossReconnect(page)
    // The second subscription keeps the channel, however long the remount takes.
    const remounted = await page.evaluate(`
      client.subscribe('room:1', () => {}, { from: 'now' })
      render(h(Lines, { key: 'again', name: 'room:1', from: '${from}' }))
      shown`)
    expect(remounted).toMatchObject({ value: [], loading: true })
    await expectLines(page, '12345678')
    await publish('9')
    await expectLines(page, '123456789')
    expect(await page.evaluate('errors')).toEqual([])
  })

  test('React: a second tab that shares the connection gets every message from the same position', async () => {
    const first = await open({ share: 'tabs' })
    const from = await followAcrossReconnect(first)
    const second = await open({ share: 'tabs' })
    await second.evaluate(`render(h(Lines, { name: 'room:1', from: '${from}' }))`)
    await expectLines(second, '12345678')
    expect(await bed.publish('room:1', '9')).toBe(1)
    for (const page of [first, second]) {
      await expectLines(page, '123456789')
      expect(await page.evaluate('errors')).toEqual([])
    }
  })

  test.each([
    [
      'React',
      `render(h(Lines))
       globalThis.load = (page) => render(h(Lines, page))`,
    ],
    [
      'Vue',
      `const page = Vue.ref()
       globalThis.load = (loaded) => void (page.value = loaded)
       const setup = () => {
         const room = composables.useChannel(() => page.value?.name, {
           from: () => page.value.from,
           initial: [],
           reduce: (lines, { data }) => [...lines, data],
         })
         return () => {
           const { loading, value, gap } = room.value
           globalThis.shown = { loading, value, hasGap: gap !== undefined }
           return null
         }
       }
       Vue.createApp({ setup }).use(composables.respcast(client)).mount(document.body)`,
    ],
  ])('%s: a name and a position that arrive after setup start together', async (_name, app) => {
    const page = await open()
    await page.evaluate(`{ ${app}; undefined }`)
    await publish('0')
    const from = await page.evaluate<string>('client.position()')
    await publish('1', '2', '3')
    expect(await page.evaluate('shown')).toMatchObject({ value: [], loading: true })
    await page.evaluate(`load({ name: 'room:1', from: '${from}' })`)
    await expectLines(page, '123')
    expect(await page.evaluate('errors')).toEqual([])
  })

  test.each([
    ['Fragment', {}],
    ['StrictMode', {}],
    ['Fragment', { resume: true }],
    ['StrictMode', { resume: true }],
  ])('React: a child sets a state in its first effect, in %s with %j', async (mode, options) => {
    const page = await open(options)
    await page.evaluate(`{
      const Viewing = ({ setState }) => {
        React.useEffect(() => { setState('viewing') }, [setState])
        return null
      }
      const Lobby = () => {
        const { members, setState } = hooks.usePresence('lobby')
        hooks.useChannel('lobby')
        globalThis.shown = members.get('jwt:ann')?.state
        return h(Viewing, { setState })
      }
      render(h(React.${mode}, null, h(Lobby)))
    }`)
    await inPage(page, 'shown').toBe('viewing')
    expect(await page.evaluate('errors')).toEqual([])
  })

  test('React: an inline schema keeps the value, and that of the last rendering counts', async () => {
    const page = await open({ codec: 'json' })
    await page.evaluate(`globalThis.Numbers = ({ max }) => {
      const validate = (value) => (value <= max ? { value } : { issues: [{ message: 'too large' }] })
      const { loading, value } = hooks.useChannel('room:1', {
        schema: { '~standard': { version: 1, validate } },
        initial: [],
        reduce: (numbers, { data }) => [...numbers, data],
      })
      globalThis.shown = { loading, value }
      return null
    }
    render(h(Numbers, { max: 5 }))`)
    await inPage(page, 'shown.loading').toBe(false)
    await publish('7', '1')
    await inPage(page, 'shown.value').toEqual([1])
    await page.evaluate(`render(h(Numbers, { max: 9 }))`)
    await publish('8')
    await inPage(page, 'shown.value').toEqual([1, 8])
    expect(await page.evaluate('errors')).toEqual([expect.stringContaining('too large')])
  })
})

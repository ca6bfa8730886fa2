/**
 * Measures the console in Chromium against a gateway with 200 roles, 500 connections, 2,000 channels and 42,000 deliveries a second.
 *
 *     npm run measure -- console [frames] [slow] [looks] [--shots folder] [--age seconds]
 *
 * `frames`: times between frames in each view while it is scrolled, and the CPU time of the page's thread, which other load
 * on the machine changes less. `slow`: times to load at 30 kB/s. `looks`: findings of axe in
 * light, dark and 390 pixels. `--shots` keeps screenshots of the last two. `--age 900` lets the server's history fill first.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { launchChromium } from '../../test/browser/chromium.ts'
import { ADMIN, openConsole, type ConsolePage } from '../../test/browser/console-page.ts'
import { plain, shownPlain } from '../../test/support/wire/ask.ts'
import { askNode } from '../../test/support/topologies/ask-node.ts'
import { GatewayProcess } from '../../test/support/topologies/gateway.ts'
import { startLoad, subjectOf } from './console-load.ts'
import { nowMs, sleep, spread } from './figures.ts'

const FRAMES_MS = 6_000
const SLOW_RUNS = 5
const SLOW_LINK = {
  offline: false,
  latency: 100,
  downloadThroughput: 30_000,
  uploadThroughput: 30_000,
}
const DESKTOP = { width: 1_280, height: 800 }
const ROW = '[role=row][data-key]'

/** The address of each view, and an element that it has once its data is there. */
const VIEWS: Readonly<Record<string, readonly [address: string, ready: string]>> = {
  overview: ['overview', '[aria-label="Busiest channels"] td'],
  channels: ['channels', ROW],
  channel: ['channel?name=news:ticker', '[data-testid=message]'],
  connections: ['connections', ROW],
  connection: ['connections?id=2', '[data-testid=client-fields]'],
  subject: [`subject?user=jwt:${subjectOf(0)}`, '[data-testid=explanation]'],
  publish: ['publish', 'textarea'],
  users: ['users', ROW],
  role: ['users?name=role:team-0', '.grant'],
  tokens: ['tokens?client=2', '[data-testid=explanation]'],
  revocations: ['revocations', ROW],
  audit: ['audit?feed=refusals', ROW],
  configuration: ['configuration', ROW],
  gateways: ['gateways', ROW],
  health: ['health', 'details'],
  tail: ['tail', '[data-testid=message]'],
}

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: { shots: { type: 'string' }, age: { type: 'string', default: '0' } },
})
const PARTS = new Map([
  ['frames', measureFrames],
  ['slow', measureSlowLink],
  ['looks', checkLooks],
])
const parts = (positionals.length > 0 ? positionals : [...PARTS.keys()]).map((name) => {
  const part = PARTS.get(name)
  if (!part) throw new Error(`unknown part ${name}: use ${[...PARTS.keys()].join(', ')}`)
  return part
})

const browser = await launchChromium()
const gateway = await GatewayProcess.start({ warmsUp: true, directives: ['--user', ...ADMIN] })
let stopLoad: (() => void) | undefined
try {
  await sleep(Number(options.age) * 1_000)
  stopLoad = await startLoad(gateway)
  for (const part of parts) await part()
} finally {
  stopLoad?.()
  await browser.close()
  await gateway.stop()
}

/** Shows each view in turn, and closes the tab. @param tailed The pattern of the tail. */
async function eachView(
  tab: ConsolePage,
  tailed: string,
  visit: (name: string, tookMs: number) => Promise<void>,
): Promise<void> {
  const { page } = tab
  page.setDefaultTimeout(60_000)
  for (const [name, [address, ready]] of Object.entries(VIEWS)) {
    const startMs = nowMs()
    await page.evaluate(`location.hash = '#/${address}'`)
    const view = page.getByTestId(`view-${address.replace(/\?.*/, '')}`)
    if (name === 'tail') {
      await view.getByLabel('Name', { exact: true }).fill(tailed)
      await tab.button('Listen').click()
    }
    await view.locator(ready).first().waitFor()
    await visit(name, nowMs() - startMs)
  }
  report('page', tab.complaints)
  await page.close()
}

function report(place: string, faults: readonly string[]): void {
  for (const fault of faults) console.log(`${place}: ${fault}`)
  if (faults.length > 0) process.exitCode = 1
}

async function shoot({ page }: ConsolePage, name: string): Promise<void> {
  if (options.shots !== undefined)
    await page.screenshot({ path: join(options.shots, `${name}.png`), fullPage: true })
}

async function deliveries(): Promise<number> {
  const info = shownPlain(plain(await askNode(gateway, 'INFO', 'stats')))
  return Number(/pubsub_messages_delivered:(\d+)/.exec(info)?.[1])
}

async function measureFrames(): Promise<void> {
  const tab = await openConsole(browser, gateway, { viewport: DESKTOP })
  await tab.logIn()
  const devTools = await tab.page.context().newCDPSession(tab.page)
  await devTools.send('Performance.enable')
  const cpuMs = async (): Promise<number> => {
    const { metrics } = await devTools.send('Performance.getMetrics')
    return (metrics.find(({ name }) => name === 'ThreadTime')?.value ?? Number.NaN) * 1_000
  }
  await eachView(tab, '*', async (name) => {
    const [before, startMs, cpuBefore] = [await deliveries(), nowMs(), await cpuMs()]
    const frames = await tab.page.evaluate<number[]>(`(async () => {
      const scroller = document.querySelector('dialog') ?? document.querySelector('.table, .feed') ?? document.scrollingElement
      const frames = []
      const start = await new Promise(requestAnimationFrame)
      for (let last = start; last - start < ${FRAMES_MS}; ) {
        scroller.scrollTop = (last - start) % (scroller.scrollHeight - scroller.clientHeight + 1)
        const now = await new Promise(requestAnimationFrame)
        frames.push(now - last)
        last = now
      }
      return frames
    })()`)
    const cpu = ((await cpuMs()) - cpuBefore) / frames.length
    const rate = (((await deliveries()) - before) * 1_000) / (nowMs() - startMs)
    console.log(
      `frames, ${name}: ${spread(frames)}; CPU ${cpu.toFixed(1)} ms a frame; ${rate.toFixed(0)} deliveries/s`,
    )
  })
}

/** Opens the console on the slow link with an empty cache, logs in as soon as there is a form, and prints the milestones. */
async function openSlowly(): Promise<ConsolePage> {
  const tab = await openConsole(browser, gateway, { viewport: DESKTOP })
  const devTools = await tab.page.context().newCDPSession(tab.page)
  await devTools.send('Network.enable')
  await devTools.send('Network.emulateNetworkConditions', SLOW_LINK)
  await tab.page.addInitScript(`window.milestones = (async () => {
    const times = []
    const find = (selector) => document.querySelector(selector)
    const tiles = () => find('.tiles')?.textContent
    const reach = async (name, isThere) => {
      do await new Promise(requestAnimationFrame)
      while (!isThere())
      // A task after the frame: it has been painted.
      await new Promise((resolve) => setTimeout(resolve))
      times.push(name + ' ' + Math.round(performance.now()) + ' ms')
    }
    await reach('login form', () => find('form'))
    for (const [name, value] of [['user', 'admin'], ['password', 'secret']])
      Object.assign(find('form')[name], { value }).dispatchEvent(new Event('input'))
    setTimeout(() => find('form').requestSubmit())
    await reach('findings, figures and charts', () => find('.finding') && find('.chart') && /Connections[0-9]/.test(tiles()))
    await reach('whole history', () => !tiles().includes('– in 15 min'))
    await reach('rankings', () => find('[aria-label="Busiest channels"] td'))
    return times.join('; ')
  })()`)
  await tab.open()
  const times = await tab.page.evaluate<string>('milestones')
  console.log(`slow link: ${times}; ${await tab.loadedBytes()} bytes over HTTP`)
  return tab
}

async function measureSlowLink(): Promise<void> {
  for (let run = 1; run < SLOW_RUNS; run++) await (await openSlowly()).page.close()
  const tab = await openSlowly()
  await eachView(tab, 'news:*', async (name, tookMs) => {
    console.log(`slow link, ${name}: ${tookMs.toFixed(0)} ms`)
    await shoot(tab, `slow-${name}`)
  })
}

async function checkLooks(): Promise<void> {
  const looks = {
    light: { viewport: DESKTOP },
    dark: { viewport: DESKTOP, colorScheme: 'dark' },
    phone: { viewport: { width: 390, height: 844 }, hasTouch: true },
  } as const
  for (const [look, surroundings] of Object.entries(looks)) {
    const tab = await openConsole(browser, gateway, surroundings)
    const check = async (name: string): Promise<void> => {
      await shoot(tab, `${look}-${name}`)
      const isTooWide = (await tab.neededWidth()) > surroundings.viewport.width
      report(`${look}, ${name}`, [...(await tab.axeFindings()), ...(isTooWide ? ['too wide'] : [])])
    }
    await tab.open()
    await check('login')
    await tab.submitLogin()
    await eachView(tab, 'room:1?', check)
    console.log(`looks, ${look}: checked`)
  }
}

import { spawn } from 'node:child_process'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { openChat } from '../../browser/chat-page.ts'
import { complaintsOf, launchChromium } from '../../browser/chromium.ts'
import { startExample } from '../../browser/example.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/free-port.ts'
import { MINTING_SECRET } from '../../support/minting.ts'
import { pinned } from '../../support/packaged.ts'
import { respcast, ROOT } from '../../support/process.ts'
import { connectRaw } from '../../support/resp-client.ts'
import { installPacked } from './install-packed.ts'

const EXAMPLES = join(ROOT, 'web/examples')
const NAMES = ['plain-page']
const PATIENCE = { timeout: 60_000, interval: 100 }

interface Manifest {
  readonly version?: string
  readonly scripts: { readonly start: string }
  readonly dependencies: Record<string, string>
  readonly devDependencies?: Record<string, string>
}

/** A running application with its Respcast server. */
interface Application {
  /** Runs a command over TCP. @returns The first line of the reply. */
  readonly command: (...args: string[]) => Promise<string>
  /** Opens a window and waits until it is online. An error in it fails the test. */
  readonly visit: () => Promise<Page>
}

let folder: string
let browser: Browser

function manifestOf(path: string): Manifest {
  return JSON.parse(readFileSync(join(path, 'package.json'), 'utf8')) as Manifest
}

/** Starts an application by its own script, beside a server with the configuration of the examples. */
async function start(name: string): Promise<Application> {
  const [port, httpPort, webPort] = [await freePort(), await freePort(), await freePort()]
  const origin = `http://127.0.0.1:${webPort}`
  const flags = `--port ${port} --http-port ${httpPort} --admin-port 0 --ws-allowed-origins ${origin}`
  const server = respcast(
    { onEnd: (end) => onTestFinished(end) },
    ['respcast.conf', ...flags.split(' ')],
    { cwd: folder },
  )
  const cwd = join(folder, name)
  const env = {
    ...process.env,
    PATH: [join(folder, 'node_modules/.bin'), process.env['PATH']].join(delimiter),
    NODE_ENV: 'production' as const,
    RESPCAST_URL: `http://127.0.0.1:${httpPort}`,
    PORT: String(webPort),
  }
  const web = spawn('/bin/sh', ['-c', `exec ${manifestOf(cwd).scripts.start}`], {
    cwd,
    env: { ...env, RESPCAST_JWT_SECRET: MINTING_SECRET },
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  onTestFinished(() => void web.kill('SIGKILL'))
  await server.says('ready to accept')
  await expect.poll(async () => (await fetch(origin)).status, PATIENCE).toBe(200)
  const terminal = await connectRaw(port)
  onTestFinished(() => terminal.destroy())
  return {
    command: async (...args) => {
      terminal.command(...args)
      return (await terminal.takeUntil('\r\n')).trimEnd()
    },
    visit: async () => {
      const page = await browser.newPage()
      const complaints = complaintsOf(page)
      onTestFinished(async () => {
        await page.close()
        expect(complaints).toEqual([])
      })
      await page.goto(origin)
      await page.getByRole('status').getByText('online').waitFor()
      return page
    },
  }
}

function click(page: Page, name: string): Promise<void> {
  return page.getByRole('button', { name }).click()
}

test.each(NAMES)('the example %s asks for this version', (name) => {
  const { version } = manifestOf(ROOT)
  expect(manifestOf(join(EXAMPLES, name)).dependencies).toMatchObject({
    respcast: version,
    'respcast-client': version,
  })
})

describe('on the packed packages', () => {
  beforeAll(async () => {
    folder = folderWith({}, afterAll)
    const others = NAMES.map((name) => manifestOf(join(EXAMPLES, name)))
      .flatMap(({ dependencies, devDependencies }) =>
        Object.entries({ ...dependencies, ...devDependencies }),
      )
      .filter(([name]) => !name.startsWith('respcast'))
      .map((entry) => entry.join('@'))
    const chat = pinned('@redis/client', 'react', 'react-dom', 'valibot', 'vite')
    await installPacked(folder, [...new Set([...others, ...chat])])
    cpSync(join(folder, 'node_modules/respcast/web/examples'), folder, { recursive: true })
    writeFileSync(join(folder, 'jwt-secret'), MINTING_SECRET, { mode: 0o600 })
    browser = await launchChromium()
  })

  afterAll(async () => {
    await browser?.close()
  })

  test('the plain page shows headlines, pauses, and reports the gap', async () => {
    const { command, visit } = await start('plain-page')
    const page = await visit()
    await expect.poll(() => command('PUBLISH', 'news:sport', '2 : 1'), PATIENCE).toBe(':1')
    await page.getByText('sport: 2 : 1').waitFor()
    await click(page, 'Pause')
    await expect.poll(() => command('PUBSUB', 'NUMPAT'), PATIENCE).toBe(':0')
    await click(page, 'Resume')
    await page.getByText('may be missing').waitFor()
    await command('PUBLISH', 'news:weather', 'Rain')
    await page.getByText('weather: Rain').waitFor()
  })

  test('the chat, bundled by Vite, shows messages and presence through the React bindings', async () => {
    const { port } = await startExample('chat', {}, folder)
    const [ann, bob] = [await openChat(browser, port, 'ann'), await openChat(browser, port, 'bob')]
    await ann.expectOnline('Ann Example', 'Bob Example')
    await bob.input.fill('Hello')
    await ann.page.getByText('Bob Example is typing').waitFor()
    await bob.say('Hello')
    await ann.expectMessages('Bob Example: Hello')
    await ann.click('Remove Bob Example')
    await bob.page.getByText('You are not a member').waitFor()
    await ann.click('Invite Bob Example')
    await bob.expectMessages('Bob Example: Hello')
    expect([...ann.complaints, ...bob.complaints]).toEqual([])
  })
})

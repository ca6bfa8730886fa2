import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openChat } from '../../browser/chat-page.ts'
import { launchChromium } from '../../browser/chromium.ts'
import { startExample } from '../../browser/example.ts'
import { playOrders, startOrders } from '../../browser/orders-page.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { pinned, run } from '../../support/programs/packaged.ts'
import { startPlatform } from '../../support/platform/platform.ts'
import { VARIABLES } from '../../support/platform/variables.ts'
import { TSC } from '../../support/programs/tsc.ts'
import { installPacked } from './install-packed.ts'

const PACKAGES = [
  ...['react', 'react-dom', 'valibot', 'vite', 'express', 'zod'],
  ...['@types/express', '@types/node', '@types/react', '@types/react-dom'],
]

let folder: string
let browser: Browser

describe('on the packed packages', () => {
  beforeAll(async () => {
    folder = folderWith({}, afterAll)
    await installPacked(folder, pinned(...PACKAGES))
    cpSync(join(folder, 'node_modules/respcast/web/examples'), folder, { recursive: true })
    browser = await launchChromium()
  })

  afterAll(async () => {
    await browser?.close()
  })

  test('the orders example compiles, and runs embedded', async () => {
    await run(folder, process.execPath, [TSC, '-p', 'orders'])
    const installed = join(folder, 'node_modules/respcast/web/examples')
    await playOrders(browser, await startOrders(installed), 'packed')
  })

  test('with one line changed, it runs against two gateways on a platform', async () => {
    const changed = join(folder, 'fleet')
    for (const name of ['orders', 'common'])
      cpSync(join(folder, name), join(changed, name), { recursive: true })
    const server = join(changed, 'orders/server.ts')
    const line = `const respcast = (await import('respcast/backend')).createBackend({ channels })`
    writeFileSync(server, readFileSync(server, 'utf8').replace(/^const respcast = .*/m, line))

    const PORT = `${await freePort()}`
    const env = {
      ...VARIABLES,
      RESPCAST_ORIGINS: `http://127.0.0.1:${PORT}`,
      RESPCAST_CHANNELS: 'inbox:*,org:*:orders,order:*,job:*',
      RESPCAST_CONF_HISTORY: 'org:*:orders count 500',
      RESPCAST_CONF_HISTORY_2: 'inbox:*',
      RESPCAST_CONF_HISTORY_3: 'job:* count 1 age 86400',
      RESPCAST_CONF_PRESENCE: 'order:*',
    }
    const platform = await startPlatform()
    await platform.deploy(env)
    // The pages use the gateway behind the router, and the backend the other one.
    const other = await platform.start(env)
    const orders = await startOrders(changed, {
      ...VARIABLES,
      PORT,
      RESPCAST_URL: `http://127.0.0.1:${other.port}`,
      VITE_RESPCAST_URL: platform.url,
      REDIS_URL: platform.redisUrl,
    })
    await playOrders(browser, orders, 'fleet', () => platform.deploy(env))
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

import { spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { launchChromium } from '../../browser/chromium.ts'
import { openPage, PATIENCE, screenshot } from '../../browser/example.ts'
import { expectTable, withOutages } from '../../browser/orders-page.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { run, SHELL } from '../../support/programs/packaged.ts'
import { startPlatform } from '../../support/platform/platform.ts'
import { VARIABLES } from '../../support/platform/variables.ts'
import { installPacked } from './install-packed.ts'

const PACKAGES = [
  '@sveltejs/kit@2',
  '@sveltejs/adapter-node@5',
  '@sveltejs/vite-plugin-svelte@7',
  'svelte@5',
  'svelte-check@4',
  'typescript@5',
  'vite@8',
  '@types/node@26',
]

/** The table of the orders example. */
const FILES = {
  'svelte.config.js': `import adapter from '@sveltejs/adapter-node'\nexport default { kit: { adapter: adapter() } }`,
  'vite.config.js': `import { sveltekit } from '@sveltejs/kit/vite'\nexport default { plugins: [sveltekit()] }`,
  'tsconfig.json':
    '{ "extends": "./.svelte-kit/tsconfig.json", "compilerOptions": { "strict": true, "skipLibCheck": true } }',
  'src/app.html':
    '<!doctype html><head><link rel="icon" href="data:,">%sveltekit.head%</head><body><div>%sveltekit.body%</div>',
  'src/app.d.ts': `
    import type { channels } from '$lib/server/backend'
    declare module 'respcast/svelte' { interface Register { channels: typeof channels } }`,
  'src/lib/server/backend.ts': `
    import { createBackend, defineChannels, payload } from 'respcast/backend'
    export const orders = Array.from({ length: 12 }, (_, at) => ({ id: 12 - at, status: 'open' }))
    export const channels = defineChannels({
      'org:{org}:orders': { schema: payload<{ id: number }>(), subscribe: (_user, { org }) => org === 'acme' },
    })
    export const respcast = createBackend({ channels })`,
  'src/routes/api/token/+server.ts': `
    import { respcast } from '$lib/server/backend'
    import type { RequestEvent } from './$types'
    export const POST = respcast.tokenRoute({ user: (_event: RequestEvent) => 'ann' })`,
  'src/routes/api/orders/+server.ts': `
    import { orders, respcast } from '$lib/server/backend'
    export async function POST({ url }) {
      const id = Number(url.searchParams.get('id'))
      orders[12 - id].status = 'paid'
      await respcast.publish('org:acme:orders', { id })
      return Response.json(orders)
    }`,
  'src/routes/+page.server.ts': `
    import { orders } from '$lib/server/backend'
    export function load({ url, depends }) {
      depends('app:orders')
      const page = Number(url.searchParams.get('page') ?? 1)
      return { user: 'ann', url: process.env.RESPCAST_URL, page, rows: orders.slice(page * 5 - 5, page * 5) }
    }`,
  'src/routes/+page.svelte': `
    <script lang="ts">
      import { invalidate } from '$app/navigation'
      import { respcast, subscription } from 'respcast/svelte'
      import { untrack } from 'svelte'
      import { toStore } from 'svelte/store'

      const { data } = $props()
      const client = respcast({ url: untrack(() => data.url), authorize: '/api/token', user: toStore(() => data.user) })
      const reload = () => invalidate('app:orders')
      const orders = subscription(client, 'org:acme:orders', { onMessage: ({ data }) => data.id && reload(), onStale: reload })
      // @ts-expect-error -- There is no such channel.
      const misspelled = () => subscription(client, 'org:acme:order')
    </script>

    <p>{$orders.error ?? ($orders.status === 'live' ? 'Live' : 'Connecting…')}</p>
    <table><tbody>
      {#each data.rows as { id, status } (id)}<tr><td>{id}</td><td>acme</td><td>{status}</td></tr>{/each}
    </tbody></table>
    <a href="?page={data.page + 1}">Next</a>`,
}

test('the orders table runs in SvelteKit, with server rendering', async () => {
  const folder = folderWith()
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  await installPacked(folder, PACKAGES)
  await run(folder, 'npx', ['vite', 'build'], SHELL)
  await run(folder, 'npx', ['svelte-check'], SHELL)

  const port = await freePort()
  const origin = `http://127.0.0.1:${port}`
  const env = { ...VARIABLES, RESPCAST_ORIGINS: origin, RESPCAST_CHANNELS: 'org:*:orders' }
  const platform = await startPlatform()
  await platform.deploy(env)
  const child = spawn(process.execPath, ['build'], {
    cwd: folder,
    env: {
      ...VARIABLES,
      HOST: '127.0.0.1',
      PORT: `${port}`,
      ORIGIN: origin,
      RESPCAST_URL: platform.url,
    },
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  let errors = ''
  child.stderr.on('data', (data) => (errors += data))
  await expect
    .poll(async () => (await fetch(origin)).text(), PATIENCE)
    .toMatch(/Connecting….*<td>12<\/td>/s)

  let all
  const pay = async (id) =>
    (all = await (await fetch(`${origin}/api/orders?id=${id}`, { method: 'POST' })).json())
  const orders = {
    stored: (number) =>
      all.slice(number * 5 - 5, number * 5).map(({ id, status }) => `${id} ${status}`),
  }
  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  const { page, complaints } = await openPage(browser, port)
  const outage = await withOutages(page)
  await page.reload()
  await page.getByText('Live').waitFor()
  await pay(12)
  await expectTable(page, orders, 1)
  await page.getByText('Next').click()
  await expectTable(page, orders, 2)
  await outage(() => pay(7))
  await expectTable(page, orders, 2)
  await platform.deploy(env)
  await pay(6)
  await expectTable(page, orders, 2)
  await screenshot(page, 'sveltekit')
  expect([complaints, errors]).toEqual([[], ''])
})

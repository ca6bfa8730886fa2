import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { chromium } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { shellOptions } from '../../browser/chromium.ts'
import { Balancer } from '../../chaos/restart/balancer.ts'
import { folderWith } from '../../support/folder.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { freePort } from '../../support/network/free-port.ts'
import { usePostgres } from '../../support/outbox/bed.ts'
import { openReader } from '../../support/outbox/reader.ts'
import { pinned, run, SHELL } from '../../support/programs/packaged.ts'
import { Child } from '../../support/topologies/child.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { untilEnd } from '../../support/until-end.ts'
import { installPacked } from '../packages/install-packed.ts'

const GUIDE = 'docs/guides/outbox.md'
const CHANNEL = 'team:support:tickets'

const newDatabase = usePostgres()
const folder = folderWith({}, afterAll)

beforeAll(async () => {
  await installPacked(folder, ['pg', ...pinned('express', 'zod')])
  for (const name of ['tables.sql', 'db.mjs', 'server.mjs', 'index.html', 'worker.mjs'])
    writeFileSync(join(folder, name), namedBlock(GUIDE, name))
})

async function startInstance(env) {
  const port = await freePort()
  const options = { cwd: folder, env: { ...env, PORT: `${port}` } }
  const child = new Child([process.execPath, 'server.mjs'], options, join(folder, `${port}.log`))
  onTestFinished(() => child.kill())
  const start = async () => {
    child.spawn()
    const status = () => fetch(`http://127.0.0.1:${port}/`).then((response) => response.status)
    await expect.poll(() => status().catch(() => child.log)).toBe(200)
  }
  await start()
  return { port, child, start }
}

test.each([
  ['one instance', 1],
  ['two instances', 2],
])(
  "the guide's list equals the database through a deploy and a crash: %s",
  async (_, count) => {
    const { postgres, url, query, drained } = await newDatabase('')
    const env = {
      ...SHELL,
      NODE_ENV: 'production',
      DATABASE_URL: url,
      RESPCAST_JWT_SECRET: crypto.randomUUID(),
      REDIS_URL: count > 1 ? (await untilEnd(startStandalone())).url : '',
      ...(count === 1 && { RESPCAST_CONF_DIR: 'state' }),
    }
    const shell = (script: string) => run(folder, 'sh', ['-ec', script], env)
    await shell(`${namedBlock(GUIDE, 'migrate')} psql "$DATABASE_URL" -f tables.sql`)
    const instances = []
    while (instances.length < count) instances.push(await startInstance(env))
    const balancer = await untilEnd(Balancer.start())
    for (const { port, child } of instances)
      balancer.add({ port, isReady: async () => child.isAlive })
    const origin = `http://127.0.0.1:${balancer.port}`

    const browser = await chromium.launch(shellOptions())
    onTestFinished(() => browser.close())
    const page = await browser.newPage()
    await page.goto(origin)
    const shown = async () => [
      await page.locator('output').textContent(),
      ...(await page.locator('li').allTextContents()),
    ]
    const expectEqual = async () => {
      const titles = (await query('select title from tickets order by id')).map(
        ({ title }) => title,
      )
      await expect.poll(shown, { timeout: 60_000 }).toEqual(['live', ...titles])
    }
    await shell("node worker.mjs '<b>The printer</b> is on fire'")
    await expectEqual()

    /** Adds tickets by requests and by a worker during a fault. */
    const during = async (name: string, fault: () => Promise<unknown>) => {
      const over = new AbortController()
      const post = async () => {
        const body = JSON.stringify({ title: `Request during ${name}` })
        const init = { method: 'POST', body, headers: { 'content-type': 'application/json' } }
        for (; !over.signal.aborted; await sleep(100))
          await fetch(`${origin}/teams/support/tickets`, init).catch(() => {})
      }
      await Promise.all([post(), fault().finally(() => over.abort())])
      await expectEqual()
    }
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      await during(signal, async () => {
        for (const { child, start } of instances) {
          await child.kill(signal)
          await shell(`node worker.mjs 'Worker after ${signal}'`)
          await start()
        }
      })
    }
    await during('a crash of the database', () => postgres.kill().then(() => postgres.start()))
    await shell("node worker.mjs 'After all faults'")
    await expectEqual()
    const screenshot = (name: string) =>
      process.env['SCREENSHOTS'] &&
      page.screenshot({ path: join(process.env['SCREENSHOTS'], `outbox-${name}-${count}.png`) })
    await screenshot('live')

    // Unlike the page, these keep their token.
    const body = JSON.stringify({ channels: [CHANNEL] })
    const init = { method: 'POST', body, headers: { 'content-type': 'application/json' } }
    const token = await (await fetch(`${origin}/token`, init)).text()
    const readers = await Promise.all(
      instances.map(({ port }) =>
        openReader({ url: `ws://127.0.0.1:${port}/respcast/ws`, token }, CHANNEL),
      ),
    )
    onTestFinished(() => readers.forEach((reader) => reader.close()))
    await shell("node worker.mjs 'The last one for Ann'")
    await expect
      .poll(() => readers.map(({ messages }) => messages.length))
      .toEqual(readers.map(() => 1))

    await shell(`${namedBlock(GUIDE, 'remove')} node worker.mjs 'Not for Ann'`)
    await drained()
    await expect.poll(shown).toEqual(['denied'])
    await screenshot('denied')
    for (const { messages } of readers) expect(messages).toHaveLength(1)

    await query("insert into members values ('support', 'ann')")
    await expectEqual()

    await query('truncate members')
    await drained()
    await expect.poll(shown).toEqual(['denied'])
  },
  400_000,
)

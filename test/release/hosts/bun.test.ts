import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { launchChromium } from '../../browser/chromium.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { run } from '../../support/programs/packaged.ts'
import { askNode } from '../../support/topologies/ask-node.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { installPacked } from '../packages/install-packed.ts'
import { PATIENCE, startProgram } from './guide-application.ts'

const installed = folderWith({}, afterAll)
const BUN = [join(installed, 'node_modules/.bin/bun'), '--no-install']
const ENV = { HOME: installed, DO_NOT_TRACK: '1', RESPCAST_JWT_SECRET: 'c0ffee42'.repeat(4) }

beforeAll(async () => {
  await installPacked(installed, ['bun@1.5.0', 'hono@5.0.9', '@hono/node-server@2.2.0'])
  // Its install script puts the binary in place.
  await run(installed, 'npm', ['rebuild', 'bun'])
  copyFileSync(join(import.meta.dirname, 'bun-server.mjs'), join(installed, 'server.mjs'))
})

async function startBun(directives: object) {
  const [cwd, port] = [folderWith(), await freePort()]
  const command = [...BUN, join(installed, 'server.mjs'), JSON.stringify({ port, directives })]
  const child = startProgram(cwd, command, ENV)
  const origin = `http://127.0.0.1:${port}`
  await expect.poll(async () => (await fetch(origin)).status, PATIENCE).toBe(200)
  return { child, origin }
}

async function startUpstream(): Promise<object> {
  const valkey = await startStandalone()
  onTestFinished(() => valkey.stop())
  // With a lower limit, a gateway logs a warning.
  await askNode(valkey.node, 'CONFIG', 'SET', 'client-output-buffer-limit', 'pubsub 256mb 128mb 60')
  // Without persistence too, once it has run for 2 s.
  await askNode(valkey.node, 'CONFIG', 'SET', 'appendonly', 'yes')
  const directives = { upstream: valkey.url }
  // History continues only while one gateway records it.
  await startBun(directives)
  return directives
}

test.each([
  ['websocket', 'standalone'],
  ['sse', 'standalone'],
  ['websocket', 'a gateway'],
  ['sse', 'a gateway'],
])('attach on Bun with Hono serves a page by %s, as %s', async (transport, role) => {
  const { child, origin } = await startBun(role === 'standalone' ? {} : await startUpstream())
  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  const shown = (expression: string) => expect.poll(() => page.evaluate(expression), PATIENCE)
  const stop = async (): Promise<void> => {
    await child.kill('SIGTERM')
    expect([child.exitCode, child.log]).toEqual([0, ''])
  }
  await page.goto(`${origin}/?${transport}`)
  await shown('room.status').toBe('live')
  await page.evaluate(`client.publish('room:7', 'hello')`)
  await shown('seen').toEqual([['hello', 'ann']])

  await stop()
  child.spawn({ MISSED: 'missed' })
  await shown('seen').toEqual([
    ['hello', 'ann'],
    ['missed', null],
  ])

  await fetch(`${origin}/remove`, { method: 'POST' })
  await shown('room.status').toBe('denied')
  await stop()
})

test('the command says that it needs Node.js', async () => {
  const [bun, ...flags] = BUN
  const main = 'node_modules/respcast/dist/server/main.js'
  await expect(run(installed, bun, [...flags, main, '--version'], ENV)).rejects.toThrow(
    'Bun is not supported',
  )
})

/** Programs written for 0.4.0 publish objects with parts that JSON empties. Their subscribers get the same text as then. */
import { createServer } from 'node:http'
import { once } from 'node:events'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { buildServer } from '../../compatibility/support/commits.ts'
import { printedLines } from '../../support/application/declared.ts'
import { LOST, NESTED_LOST } from '../../support/application/lost-values.ts'
import { folderWith } from '../../support/folder.ts'
import { ROOT } from '../../support/process.ts'

const VALUES = [...LOST, ...NESTED_LOST, () => {}, Symbol('a')].map((cause) => ({
  status: 'failed',
  cause,
  rows: [cause],
}))

const old = folderWith({}, afterAll)
beforeAll(() => buildServer('47f8fe20', old))

test.each([
  ['0.4.0', old],
  ['this version', ROOT],
])('%s delivers nested values as JSON.stringify writes them', async (_version, root) => {
  printedLines()
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warnings.mockRestore())
  const { attach } = await import(join(root, 'dist/server/embed.js'))
  const { createBackend, defineChannels } = await import(join(root, 'dist/server/backend.js'))
  const { connect } = await import(join(root, 'web/client/index.ts'))

  const channels = defineChannels({ jobs: { subscribe: () => true, publish: () => true } })
  const password = 'p'.repeat(32)
  const directives = { 'http-api': 'yes', user: `backend on >${password} allchannels +@all` }
  const server = createServer()
  const embedded = await attach(server, { channels, directives, testing: true })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${server.address().port}/respcast`
  const library = createBackend({ channels, url, password })
  const authorize = () => embedded.token('ann', { channels: ['jobs'] })
  const page = connect(url, { authorize, WebSocket })
  onTestFinished(async () => {
    page.close()
    await embedded.close()
    server.close().closeAllConnections()
  })
  const arrived = []
  await page.subscribe('jobs', (message) => arrived.push(message.text())).ready

  for (const send of [
    (value) => embedded.publish('jobs', value),
    (value) => library.publish('jobs', value),
    (payload) => library.publishBatch([{ channel: 'jobs', payload }]),
    (value) => page.publish('jobs', value),
  ]) {
    for (const value of VALUES) await send(value)
    await expect.poll(() => arrived).toEqual(VALUES.map((value) => JSON.stringify(value)))
    arrived.length = 0
  }
})

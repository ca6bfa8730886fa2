import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { connectRaw } from '../support/wire/resp-client.ts'
import type { RawClient } from '../support/wire/resp-client.ts'
import { startServer } from '../support/server.ts'
import type { TestGateway } from '../support/server.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const EXAMPLES = join(ROOT, 'web/examples')

let server: TestGateway
let terminal: RawClient

beforeAll(async () => {
  server = await startServer()
  terminal = await connectRaw(server.port)
})

afterAll(async () => {
  terminal?.destroy()
  await server?.stop()
})

/** Publishes over TCP until somebody hears it. */
async function publish(channel: string, payload: string): Promise<void> {
  await expect
    .poll(
      async () => {
        terminal.command('PUBLISH', channel, Buffer.from(payload))
        return terminal.takeUntil('\r\n')
      },
      { timeout: 20_000, interval: 100 },
    )
    .toBe(':1\r\n')
}

test('the client library may be loaded by pages of every origin, and nothing else of the server', async () => {
  const names = [
    'client.js',
    'client.global.js',
    'element.js',
    'tabs.js',
    'tabs-worker.js',
    'fallback.js',
    'debug.js',
  ]
  for (const name of names) {
    const { status, headers } = await fetch(`${server.url}/client/${name}`)
    expect([name, status]).toEqual([name, 200])
    expect(headers.get('access-control-allow-origin')).toBe('*')
    expect(headers.get('cross-origin-resource-policy')).toBe('cross-origin')
  }
  const { headers } = await fetch(server.url)
  expect(headers.get('access-control-allow-origin')).toBeNull()
})

describe('the Node.js subscriber', () => {
  let subscriber: ChildProcess

  afterAll(() => {
    subscriber?.kill('SIGKILL')
  })

  test('prints what it hears, and ends in good order', async () => {
    const token = await server.mint('worker', { channels: ['news'] })
    subscriber = spawn(
      process.execPath,
      [join(EXAMPLES, 'node-subscriber.mjs'), server.wsUrl, 'news'],
      { cwd: ROOT, env: { ...process.env, TOKEN: token }, stdio: ['ignore', 'pipe', 'pipe'] },
    )
    const lines: string[] = []
    const notices: string[] = []
    for (const [stream, list] of [
      [subscriber.stdout, lines],
      [subscriber.stderr, notices],
    ] as const) {
      if (stream) createInterface({ input: stream }).on('line', (line) => list.push(line))
    }
    await publish('news', 'grüße')
    await expect.poll(() => lines, { timeout: 10_000 }).toEqual(['news grüße'])
    const ended = once(subscriber, 'close')
    subscriber.kill('SIGTERM')
    expect((await ended)[0]).toBe(0)
    expect(notices).toEqual(['authenticating ', 'online ', 'subscribed news', 'closed closed'])
  })
})

test('the board example opens a board without a share key only to its members', async () => {
  const keys = { none: undefined, empty: '', shared: 'key' }
  const boards = Object.entries(keys).map(([id, shareKey]) => ({ id, members: ['ann'], shareKey }))
  vi.stubEnv('BOARD_FILE', join(folderWith({ 'db.json': JSON.stringify(boards) }), 'db.json'))
  onTestFinished(() => void vi.unstubAllEnvs())
  const { db } = await import('../../web/examples/board/db.ts')
  for (const [id, key] of Object.entries(keys)) {
    const answers = await Promise.all(['ann', 'bob', null].map((user) => db.mayOpen(id, user, key)))
    expect([id, ...answers]).toEqual([id, true, id === 'shared', id === 'shared'])
  }
})

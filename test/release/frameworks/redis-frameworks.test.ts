import { copyFileSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { opener } from '../../support/wire/opened.ts'
import { pinned, run } from '../../support/programs/packaged.ts'
import { respcast } from '../../support/process.ts'
import { connectRaw } from '../../support/wire/resp-client.ts'

const PACKAGES = [
  '@nestjs/common@12.9.0',
  '@nestjs/core@12.9.0',
  '@nestjs/microservices@12.8.0',
  '@socket.io/redis-adapter@8.3.0',
  '@socket.io/redis-emitter@5.1.0',
  'graphql-redis-subscriptions@2.7.0',
  'graphql-subscriptions@3.1.0',
  'ioredis@5.11.1',
  'notepack.io@3.0.1',
  'rxjs@7.8.2',
  ...pinned('reflect-metadata', 'socket.io', 'socket.io-client'),
]

const open = opener()
const folder = folderWith({ 'package.json': '{}' }, afterAll)

beforeAll(async () => {
  const quiet = ['--prefer-offline', '--no-audit', '--no-fund', '--ignore-scripts']
  await run(folder, 'npm', ['install', ...quiet, ...PACKAGES])
}, 300_000)

/**
 * Runs a program as `backend` against the files of `respcast init`, while a browser subscribes to a channel.
 *
 * @param commands What `admin` runs first.
 */
async function runFramework(program: string, channel: string, commands: readonly string[] = []) {
  const cwd = folderWith()
  const cli = (line: string) => respcast(open, line.split(' '), { cwd })
  const [, adminPassword = ''] =
    /with the password (\S+)/.exec((await cli('init').ended).output) ?? []
  const [port, httpPort] = [await freePort(), await freePort()]
  await cli(`respcast.conf --port ${port} --http-port ${httpPort} --admin-port 0`).says(
    'ready to accept connections',
  )
  const admin = await connectRaw(port)
  open.onEnd(() => admin.destroy())
  for (const command of [`AUTH admin ${adminPassword}`, ...commands]) {
    await admin.assertReply(command.split(' '), '+OK\r\n')
  }

  const minted = await cli(`token mint respcast.conf --sub 42 --subscribe ${channel}`).ended
  const browser = connectBrowser(`ws://127.0.0.1:${httpPort}/ws`, { token: minted.output.trim() })
  open.onEnd(() => browser.close())
  const payloads: Buffer[] = []
  await browser.subscribe(channel, ({ payload }) => payloads.push(Buffer.from(payload))).ready

  const password = readFileSync(join(cwd, 'backend-password'), 'utf8').trim()
  const connection = JSON.stringify({ host: '127.0.0.1', port, username: 'backend', password })
  copyFileSync(join(import.meta.dirname, program), join(folder, program))
  const { stdout, stderr } = await run(
    folder,
    process.execPath,
    [program, connection],
    process.env,
    60_000,
  )
  expect(stderr).toBe('')
  return { result: JSON.parse(stdout) as unknown, payloads }
}

test("Socket.IO's adapter and emitter reach another server's client, and a browser", async () => {
  const commands = [
    'ACL SETUSER backend +psubscribe +punsubscribe &socket.io#/#* &socket.io-request#* &socket.io-response#*',
    'ACL SETUSER browsers &socket.io#/#*',
  ]
  const { result, payloads } = await runFramework('socket-io.mjs', 'socket.io#/#lobby#', commands)
  expect(result).toEqual({ fromAdapter: 'adapter', fromEmitter: 'emitter', sockets: 1 })
  const { decode } = createRequire(join(folder, 'package.json'))('notepack.io') as {
    decode: (bytes: Buffer) => unknown
  }
  await expect
    .poll(() => payloads.map(decode))
    .toMatchObject(
      ['adapter', 'emitter'].map((text) => [
        expect.any(String),
        { data: ['chat', text] },
        { rooms: ['lobby'] },
      ]),
    )
})

test('graphql-redis-subscriptions reaches its subscriber, and a browser', async () => {
  const { result, payloads } = await runFramework('graphql.mjs', 'room:7')
  expect(result).toEqual({ text: 'hello' })
  await expect.poll(() => payloads.map(String)).toEqual(['{"text":"hello"}'])
})

test('NestJS handles an event and a request, and a browser receives the event', async () => {
  const { result, payloads } = await runFramework('nest.mjs', 'room:7')
  expect(result).toEqual([{ text: 'hello' }])
  await expect
    .poll(() => payloads.map(String))
    .toEqual(['{"pattern":"room:7","data":{"text":"hello"}}'])
})

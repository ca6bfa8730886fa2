/** The main job, through the built command line and libraries, on the files of `respcast init`. */
import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { createClient } from '@redis/client'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { WebSocket } from 'ws'
import { connect } from '../../dist/client/client.js'
import { createBackend } from '../../dist/server/backend.js'
import { folderWith } from '../support/folder.ts'
import { freePort } from '../support/network/free-port.ts'
import { respcast } from '../support/process.ts'
import { connectWebSocket, encodeCommand, push } from '../support/wire/resp-client.ts'

const cwd = folderWith({}, afterAll)
const cleanups = []
let env, wsUrl, backend, redis

const commandLine = (...args) =>
  respcast({ onEnd: (end) => cleanups.unshift(end) }, args, { cwd, env })

beforeAll(async () => {
  expect(await commandLine('init').ended).toMatchObject({ code: 0 })
  const [port, httpPort, adminPort] = [await freePort(), await freePort(), await freePort()]
  appendFileSync(
    join(cwd, 'respcast.conf'),
    `port ${port}\nhttp-port ${httpPort}\nadmin-port ${adminPort}\nhistory room:*\npresence room:*\n`,
  )
  await commandLine('respcast.conf').says('ready to accept connections', 100_000)
  env = parseEnv(readFileSync(join(cwd, 'backend.env'), 'utf8').replace(':8080', `:${httpPort}`))
  wsUrl = `ws://127.0.0.1:${httpPort}/ws`
  backend = createBackend({ env, timeoutMs: 60_000 })
  redis = await createClient({
    url: `redis://backend:${env.RESPCAST_PASSWORD}@127.0.0.1:${port}`,
  }).connect()
  cleanups.unshift(() => redis.destroy())
})

afterAll(async () => {
  for (const cleanup of cleanups) await cleanup()
})

/** Subscribes a user's page to a room. `seen` has its messages, gaps and denials. */
async function enter(user: string, room: string, options = {}) {
  const token = await backend.token(user, { channels: [room], presence: [room] })
  const client = connect(wsUrl, { token, WebSocket, codec: 'text' })
  onTestFinished(() => client.close())
  const seen = []
  const on = { denied: ({ code }) => seen.push(code), gap: () => seen.push('gap') }
  await client.subscribe(room, ({ data }) => void seen.push(data), { on, ...options }).ready
  return { client, seen }
}

test('a page subscribes with a JWT, and gets what a Redis client publishes', async () => {
  const { client, seen } = await enter('ann', 'room:1')
  expect(await redis.publish('room:1', 'hello')).toBe(1)
  await expect.poll(() => seen).toEqual(['hello'])
  await expect(client.subscribe('room:2').ready).rejects.toMatchObject({ code: 'ERR_DENIED' })
})

test('an operator removes one member, who gets no later message', async () => {
  const [ann, bob] = [await enter('ann', 'room:2'), await enter('bob', 'room:2')]
  expect(await commandLine('remove-member', 'room:2', 'bob').ended).toMatchObject({ code: 0 })
  expect(await redis.publish('room:2', 'private')).toBe(1)
  await expect.poll(() => [ann.seen, bob.seen]).toEqual([['private'], ['NOPERM']])
})

test('replies and pushes keep their order in a pipeline', async () => {
  const page = await connectWebSocket(wsUrl, {
    token: await backend.token('cy', { channels: ['news'] }),
  })
  onTestFinished(() => page.destroy())
  page.command('PING')
  await page.takeUntil('+PONG\r\n')
  const exchanges = [
    [['SUBSCRIBE', 'news'], push(3, 'subscribe', 'news', 1)],
    ...['a', 'b'.repeat(20_000), 'c'].map((text) => [
      ['PUBLISH', 'news', text],
      ':1\r\n',
      push(3, 'message', 'news', text),
    ]),
    [['UNSUBSCRIBE', 'news'], push(3, 'unsubscribe', 'news', 0)],
    [['PUBLISH', 'news', 'unheard'], ':0\r\n'],
    [['PING'], '+PONG\r\n'],
  ]
  page.send(Buffer.concat(exchanges.map(([command]) => encodeCommand(...(command as string[])))))
  expect(await page.takeUntil('+PONG\r\n')).toBe(
    exchanges.flatMap(([, ...output]) => output).join(''),
  )
})

test('history gives a page what it missed before it joined and while it was offline', async () => {
  await redis.publish('room:3', 'before')
  const { client, seen } = await enter('ann', 'room:3', { from: 'start' })
  await expect.poll(() => seen).toEqual(['before'])
  client.disconnect()
  await redis.publish('room:3', 'offline')
  await client.connect()
  await redis.publish('room:3', 'after')
  await expect.poll(() => seen).toEqual(['before', 'offline', 'after'])
})

test('presence shows a page who joins its room', async () => {
  const room = (await enter('ann', 'room:4')).client.presence('room:4')
  const members = () => [...(room.members?.keys() ?? [])]
  await expect.poll(members).toEqual(['jwt:ann'])
  await enter('bob', 'room:4')
  await expect.poll(members).toEqual(['jwt:ann', 'jwt:bob'])
})

test('the backend API publishes once for an id, and bans a user', async () => {
  const { client, seen } = await enter('eve', 'room:5')
  for (const id of ['a', 'a', 'b']) await backend.publish('room:5', id, { id })
  await expect.poll(() => seen).toEqual(['a', 'b'])
  expect(await backend.ban('eve')).toMatchObject({ sessions: 1 })
  expect(await backend.publish('room:5', 'unheard')).toBe(0)
  await expect.poll(() => client.state.status).toBe('denied')
})

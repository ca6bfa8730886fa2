import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { folderWith } from '../../../../support/folder.ts'
import type { Directives } from '../../../../support/core/settings.ts'
import { command, type TestClient } from '../../../../support/core/test-core.ts'
import {
  closeOf,
  message,
  NO_CHANNEL,
  revocable,
  revokedPush,
} from '../../../../unit/access/token/revoke/support.ts'

const SESSIONS = 200
/** Sessions of one slice, where each look at the clock finds that it is over. */
const SLICE = 32
const OK = '+OK\r\n'
const NARROW = ['ACL', 'SETUSER', 'role:r', 'resetchannels']

afterEach(() => void vi.restoreAllMocks())

/** More subscribers of `news` than one slice judges, all of the role `r` and under the ceiling `bound`. */
async function crowd(directives: Directives = {}) {
  const parts = revocable(directives)
  const { server } = parts
  server.setUser('role:r', 'resetchannels &news &chat +subscribe +publish')
  server.setUser('bound', 'on allchannels +@all')
  server.set('jwt-ceiling', 'bound')
  const member = (): Promise<TestClient> => parts.session({ roles: ['r'] })
  const clients = await Promise.all(Array.from({ length: SESSIONS }, member))
  for (const client of clients) client.send('SUBSCRIBE', 'news')
  server.scheduleOnEventLoop()
  let nowMs = 0
  vi.spyOn(server.clock, 'monotonicMs').mockImplementation(() => (nowMs += 10))
  const closed = (): number => clients.filter(({ client }) => client.closed).length
  /** Sends a command. Settles with its reply, and with the sessions that were left when that was written. */
  const order = async (by: TestClient, words: readonly string[]): Promise<[string, number]> => {
    let reply = by.send(...words)
    while (reply === '') {
      await nextTurn()
      reply = by.read()
    }
    return [reply, server.tokens.size]
  }
  return { ...parts, last: clients.at(-1) as TestClient, member, closed, order }
}

describe('A change that concerns many sessions', () => {
  test.each([
    [NARROW.join(' '), OK],
    ['ACL DELUSER role:r', ':1\r\n'],
    ['ACL SETUSER jwt:42 resetchannels', OK],
    ['ACL SETUSER bound resetchannels', OK],
    ['ACL DELUSER bound', ':1\r\n'],
    ['CONFIG SET jwt-audience another', OK],
  ])('lets others in between, and is answered when all are gone: %s', async (line, reply) => {
    const { server, admin, closed, order } = await crowd()
    const answer = order(admin, line.split(' '))
    expect(closed()).toBe(SLICE)
    expect(server.connect().send('PING')).toBe('+PONG\r\n')
    expect(await answer).toEqual([reply, 0])
  })

  test.each([
    ['ACL LOAD', ['ACL', 'LOAD']],
    ['an edit that is saved', NARROW],
  ])('is answered as late with an ACL file: %s', async (_name, words) => {
    const aclfile = join(folderWith({ acl: 'user bound on allchannels +@all\n' }), 'acl')
    const { server, admin, closed, order } = await crowd({ aclfile })
    // A disk that is faster than the sessions are judged.
    vi.spyOn(server.aclFile, 'autosave').mockResolvedValue(undefined)
    const answer = order(admin, words)
    expect(closed()).toBe(SLICE)
    expect(await answer).toEqual([OK, 0])
  })

  test('is confirmed to other gateways when all are gone, with their number', async () => {
    const { server } = await crowd()
    const register = { key: 'u:role:r', version: 1, uuid: '00112233445566aa', value: undefined }
    const hit = server.sharedUsers.apply([register], { origin: undefined, atMs: 0, isLate: false })
    expect([await hit, server.tokens.size]).toEqual([SESSIONS, 0])
  })

  test('cuts the last before it spends time on forgetting the others', async () => {
    const { server, admin, closed, order } = await crowd()
    const cutAtEach = new Set<number>()
    server.clients.onClosed(() => cutAtEach.add(closed()))
    await order(admin, NARROW)
    expect([...cutAtEach]).toEqual([SESSIONS])
  })

  test('takes turns too where a key is removed', async () => {
    const { server, last, closed } = await crowd()
    server.tokens.keysRemoved([server.tokens.grantOf(last.client)?.keyId ?? ''])
    expect(closed()).toBe(SLICE)
    await server.tokens.reviews.settled()
    expect(server.tokens.size).toBe(0)
  })

  test('keeps the messages of the administrator who gave it behind it', async () => {
    const { admin, last } = await crowd()
    admin.write(Buffer.concat([command(...NARROW), command('PUBLISH', 'news', 'secret')]))
    await admin.settled()
    expect(admin.read()).toBe(`${OK}:0\r\n`)
    expect(last.read()).toBe(revokedPush('news', 'permissions changed'))
  })

  test('is whole inside EXEC before the next command, and so is one that was under way', async () => {
    const { server, admin, order } = await crowd()
    const first = order(admin, ['ACL', 'DELUSER', 'bound'])
    const other = server.connect()
    other.send('MULTI')
    other.send(...NARROW)
    other.send('PUBLISH', 'news', 'secret')
    expect(other.send('EXEC')).toBe(`*2\r\n${OK}:0\r\n`)
    expect(await first).toEqual([':1\r\n', 0])
  })

  test('holds back the answer to the same change of somebody else, which finds nothing left to do', async () => {
    const { server, admin, order } = await crowd()
    const first = order(admin, ['ACL', 'DELUSER', 'role:r'])
    expect(await order(server.connect(), ['ACL', 'DELUSER', 'role:r'])).toEqual([':0\r\n', 0])
    await first
  })

  test('is followed by the next one', async () => {
    const { server, admin, order } = await crowd()
    const harmless = order(admin, ['ACL', 'SETUSER', 'role:r', '&more'])
    expect(await order(server.connect(), ['ACL', 'DELUSER', 'bound'])).toEqual([':1\r\n', 0])
    await harmless
  })
})

describe('A session that waits to be judged', () => {
  test('is judged before its next command', async () => {
    const { admin, last, order, publish } = await crowd()
    const answer = order(admin, [...NARROW, '&news'])
    expect(last.send('PUBLISH', 'chat', 'x')).toBe(NO_CHANNEL)
    await answer
    expect(publish('news', 'm')).toBe(`:${SESSIONS}\r\n`)
    expect(last.read()).toBe(message('news', 'm'))
  })

  test('is judged before a command that was held', async () => {
    const { server, admin, last, order } = await crowd()
    const [listener, other] = [server.connect(), server.connect()]
    listener.send('SUBSCRIBE', 'chat')
    other.send('CLIENT', 'PAUSE', '100000', 'WRITE')
    last.send('PUBLISH', 'chat', 'x')
    const answer = order(admin, [...NARROW, '&news'])
    other.send('CLIENT', 'UNPAUSE')
    await answer
    expect([last.read(), listener.read()]).toEqual([NO_CHANNEL, ''])
  })

  test('executes nothing if the change closes it', async () => {
    const { server, admin, last, order } = await crowd()
    const listener = server.connect()
    listener.send('SUBSCRIBE', 'chat')
    const answer = order(admin, [...NARROW, '&chat'])
    last.send('PUBLISH', 'chat', 'x')
    expect(listener.read()).toBe('')
    expect(closeOf(last)?.code).toBe(4403)
    expect(await answer).toEqual([OK, 0])
  })
})

test('A session that begins after the deletion of its ceiling is spared', async () => {
  const { server, admin, member, order } = await crowd()
  server.setUser('jwt:42', 'on')
  await server.tokens.reviews.settled()
  const answer = order(admin, ['ACL', 'DELUSER', 'jwt:42'])
  const late = await member()
  expect(await answer).toEqual([':1\r\n', 1])
  expect(late.client.closed).toBe(false)
})

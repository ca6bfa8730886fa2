import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { describe, expect, test } from 'vitest'
import {
  connect as connectClient,
  type ConnectOptions,
  type RespcastClient,
} from '../../web/client/index.ts'
import type { PresenceOptions } from '../../web/client/presence/types.ts'
import { ENVIRONMENT } from '../support/client/browser-client.ts'
import { opener } from '../support/wire/opened.ts'
import { openerOf } from '../unit/web/client/support/fake-tabs.ts'

const open = opener()

/** A server with presence and no grace period, behind a proxy that can drop its connections. */
async function bed(directives: Record<string, string> = {}) {
  const server = await open.server({
    directives: { presence: 'room:*', 'presence-grace': '0', ...directives },
  })
  const sockets: Socket[] = []
  const proxy = createServer((client) => {
    const target = connect(server.httpPort, '127.0.0.1')
    client.pipe(target).pipe(client)
    for (const socket of [client, target]) sockets.push(socket.on('error', () => undefined))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const drop = (): void => {
    for (const socket of sockets.splice(0)) socket.destroy()
  }
  open.onEnd(() => {
    drop()
    proxy.close()
  })
  const url = `ws://127.0.0.1:${(proxy.address() as AddressInfo).port}/ws`
  const shared = openerOf(ENVIRONMENT.clock, ENVIRONMENT.openSocket)
  const environment = { ...ENVIRONMENT, shareTabs: () => Promise.resolve(shared) }
  const tokenOf = (sub: string, presence = ['*']): Promise<string> =>
    server.mint(sub, { channels: ['*'], presence, info: { name: `${sub}é` } })
  const client = async (sub: string, options: ConnectOptions = {}): Promise<RespcastClient> => {
    const token = await tokenOf(sub)
    const settings = { token, reconnect: { baseMs: 10, maxMs: 30 }, ...options }
    const made = connectClient(url, settings, environment)
    open.onEnd(() => made.close())
    return made
  }
  return { server, client, tokenOf, drop }
}

/** Watches a room, and collects its changes as `+user`, `-user` and `~user`. */
function watch(client: RespcastClient, options: PresenceOptions = {}) {
  const seen: string[] = []
  const room = client.presence('room:1', options)
  room.addEventListener('change', ({ detail: { joined, left, changed } }) => {
    for (const [sign, members] of Object.entries({ '+': joined, '-': left, '~': changed }))
      seen.push(...members.map(({ user }) => sign + user))
  })
  return { room, seen, has: (...lines: string[]) => expect.poll(() => seen).toEqual(lines) }
}

describe('client.presence', () => {
  test('shows who joins, sets a state and leaves', async () => {
    const { client } = await bed()
    const { room, has } = watch(await client('bob'))
    await room.ready
    expect([room.status, room.count, room.members]).toEqual(['live', 0, new Map()])
    const ann = await client('ann')
    const subscription = ann.subscribe('room:1')
    await has('+jwt:ann')
    await ann.presence('room:1').setState('typing…')
    await has('+jwt:ann', '~jwt:ann')
    expect([...(room.members ?? [])]).toEqual([
      ['jwt:ann', { user: 'jwt:ann', subject: 'ann', info: { name: 'anné' }, state: 'typing…' }],
    ])
    await subscription.unsubscribe()
    await has('+jwt:ann', '~jwt:ann', '-jwt:ann')
  })

  test.each([{}, { share: 'tabs' } as const])(
    'watches again and restores its state after a reconnect, with %o',
    async (options) => {
      const { client, drop } = await bed()
      const ann = await client('ann', options)
      const { room } = watch(ann)
      await ann.subscribe('room:1').ready
      await room.setState('away')
      await expect(room.setState('x'.repeat(513))).rejects.toThrow('larger than 512 bytes')
      const lost = new Promise((resolve) => room.addEventListener('status', resolve))
      drop()
      await lost
      const other = watch(await client('bob')).room
      await expect.poll(() => other.members?.get('jwt:ann')?.state).toBe('away')
      await expect.poll(() => [room.status, room.members]).toEqual(['live', other.members])
    },
  )

  test('rejects the state of a non-member, and a channel without a rule', async () => {
    const ann = await (await bed()).client('ann')
    const { room } = watch(ann)
    await room.ready
    await expect(room.setState('away')).rejects.toMatchObject({ prefix: 'NOTMEMBER' })
    await expect(ann.presence('news').ready).rejects.toMatchObject({ prefix: 'NOPRESENCE' })
  })

  test('has only a count while the room is too large to list', async () => {
    const { client } = await bed({ 'presence-max-list': '2' })
    for (const sub of ['a', 'b', 'c']) await (await client(sub)).subscribe('room:1').ready
    const { room } = watch(await client('bob'))
    await room.ready
    expect([room.count, room.members]).toEqual([3, undefined])
  })

  test.each([{}, { share: 'tabs' } as const])(
    'gives each room its own mode on one watch, with %o',
    async (options) => {
      const { client } = await bed()
      const first = await client('ann', options)
      const second = 'share' in options ? await client('ann', options) : first
      await first.subscribe('room:1').ready
      await second.connect()
      const [counted, listed] = [watch(first, { countOnly: true }).room, watch(second).room]
      await Promise.all([counted.ready, listed.ready])
      expect([counted.count, counted.members, listed.members?.size]).toEqual([1, undefined, 1])
      await listed.close()
      ;(await client('bob')).subscribe('room:1')
      await expect.poll(() => counted.count).toBe(2)
      expect(listed.count).toBe(1)
    },
  )

  test('asks for a token when it is denied', async () => {
    const { client, tokenOf } = await bed()
    const tokens = [await tokenOf('ann', ['room:2']), await tokenOf('ann')]
    const ann = await client('ann', { appDefaults: true, token: () => tokens.shift() ?? '' })
    await watch(ann).room.ready
    expect(tokens).toEqual([])
  })
})

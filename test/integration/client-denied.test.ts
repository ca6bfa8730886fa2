import { describe, expect, test } from 'vitest'
import { channelStore } from '../../web/bindings/store/channel-store.ts'
import { ask } from '../support/wire/ask.ts'
import { connectPages, PAGE_TRANSPORTS } from '../support/client/fallback-client.ts'
import { opener } from '../support/wire/opened.ts'
import { record } from '../unit/web/client/support/fake-server.ts'
import { variants } from '../support/variants.ts'

const open = opener()

describe.each(variants(PAGE_TRANSPORTS))('pages over %s', (transport) => {
  test.each([
    ['close', 'room:1', 'NOPERM', 2],
    ['close', 'room:*', 'NOPERM', 4],
    ['close', 'room:\xff', 'NOPERM', 1],
    ['unsubscribe', 'room:1', 'LOST', 2],
    ['unsubscribe', 'room:*', 'LOST', 4],
  ])(
    'get the message in each denial, with ws-revocation %s of %s',
    async (mode, target, code, count) => {
      // Too long for a close frame.
      const reason = 'A moderator removed you.'.repeat(8)
      const directives = { presence: 'room:*', history: 'room:*', 'ws-revocation': mode }
      const server = await open.server({ directives })
      const token = await server.mint('42', { channels: ['room:*', 'news'], presence: ['room:*'] })
      const options = { token, reconnect: { baseMs: 10 } }
      const pages = connectPages(transport, server.wsUrl, options).map((client) => {
        open.onEnd(() => client.close())
        const store = channelStore(client, Buffer.from(target.replace('*', '1'), 'latin1'), {})
        store.subscribe(() => undefined)
        const handles = [
          ...['news', 'room:1', 'room:\xff'].map((name) =>
            client.subscribe(Buffer.from(name, 'latin1')),
          ),
          client.subscribe('room:2', { from: 'start' }),
          client.presence('room:1'),
        ]
        return { client, store, handles, denials: record(client, 'denied') }
      })
      await Promise.all(pages.flatMap(({ handles }) => handles.map(({ ready }) => ready)))
      await ask(
        await open.tcp(server),
        'TOKEN',
        'REVOKE',
        'CHANNEL',
        target,
        'PERSIST',
        'MESSAGE',
        reason,
      )

      const start =
        code === 'LOST' ? 'the server ended the subscription' : 'NOPERM No permissions.*'
      const denial = {
        code,
        reason,
        message: expect.stringMatching(new RegExp(`^${start}: ${reason}$`)) as string,
      }
      for (const { client, store, denials } of pages) {
        await expect.poll(() => denials).toMatchObject(Array.from({ length: count }, () => denial))
        expect(store.snapshot().denial).toMatchObject(denial)
        await expect(client.subscribe('secret').ready).rejects.toThrow(/channel$/)
      }
    },
  )

  test('that load during a ban get their subscriptions when it is lifted', async () => {
    const server = await open.server({
      directives: { presence: 'room', 'auth-failure-delay': '0' },
    })
    const admin = await open.tcp(server)
    await ask(admin, 'TOKEN', 'REVOKE', 'SUB', '42', 'HARD', 'PERSIST')
    const token = () => server.mint('42', { channels: ['*'], presence: ['room'] })
    const options = { token, reconnect: { baseMs: 10, maxMs: 80 } }
    const pages = connectPages(transport, server.wsUrl, options).map((client) => {
      open.onEnd(() => client.close())
      record(client, 'error')
      const seen: string[] = []
      const listen = (name) => client.subscribe(name, (message) => seen.push(message.text()))
      const [kept, left, awaited] = ['room', 'left', 'awaited'].map(listen)
      return {
        seen,
        left,
        ready: awaited.ready,
        handles: [kept, client.presence('room'), left, awaited],
      }
    })
    for (const { left, ready } of pages) {
      await expect(ready).rejects.toMatchObject({ code: 'ERR_DENIED' })
      await left.unsubscribe()
    }
    await ask(admin, 'TOKEN', 'UNREVOKE', '1')
    for (const { handles } of pages) {
      await expect
        .poll(() => handles.map(({ status }) => status).join())
        .toBe('live,live,ended,ended')
    }
    await ask(admin, 'PUBLISH', 'room', 'back')
    for (const { seen } of pages) await expect.poll(() => seen).toEqual(['back'])
  })

  test.each([
    ['a ban', 'TOKEN REVOKE SUB 42 HARD PERSIST', 'TOKEN UNREVOKE 1'],
    ['a disabled ceiling', 'ACL SETUSER jwt:42 off &* +@all', 'ACL SETUSER jwt:42 on'],
    ['invalid tokens', 'CONFIG SET jwt-max-lifetime 1', 'CONFIG SET jwt-max-lifetime 86400'],
  ])('return with their subscriptions and presence after %s', async (_cause, begin, end) => {
    const server = await open.server({
      directives: { presence: 'room', 'auth-failure-delay': '0' },
    })
    const admin = await open.tcp(server)
    let requests = 0
    const token = (): Promise<string> => {
      requests++
      return server.mint('42', { channels: ['room'], presence: ['room'] })
    }
    const options = { token, reconnect: { baseMs: 10, maxMs: 80 } }
    const pages = connectPages(transport, server.wsUrl, options).map((client) => {
      open.onEnd(() => client.close())
      const seen: string[] = []
      const on = { gap() {} }
      const { ready } = client.subscribe('room', (message) => seen.push(message.text()), { on })
      return { client, seen, ready, room: client.presence('room'), errors: record(client, 'error') }
    })
    await Promise.all(pages.flatMap(({ ready, room }) => [ready, room.ready]))
    await pages[0]?.room.setState('here')

    await ask(admin, ...begin.split(' '))
    await ask(admin, 'CLIENT', 'KILL', 'USER', 'jwt:42')
    for (const { client } of pages) await expect.poll(() => client.state.status).toBe('denied')
    const states = pages.map(({ client }) => record(client, 'state'))
    await expect.poll(() => requests).toBeGreaterThan(requests + 2)
    expect(states).toEqual([[], []])

    expect([1, 'OK']).toContain(await ask(admin, ...end.split(' ')))
    for (const { room } of pages)
      await expect
        .poll(() => [room.status, room.members?.get('jwt:42')?.state])
        .toEqual(['live', 'here'])
    await ask(admin, 'PUBLISH', 'room', 'back')
    for (const { seen, errors } of pages) {
      await expect.poll(() => seen).toEqual(['back'])
      expect(errors).toMatchObject([{ code: 'ERR_DENIED' }])
    }
  })
})

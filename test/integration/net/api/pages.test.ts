import { expect, onTestFinished, test, vi } from 'vitest'
import { channelStore } from '../../../../web/bindings/store/channel-store.ts'
import { backendAt, backendDirectives } from '../../../support/application/backend-library.ts'
import { connectBrowser } from '../../../support/client/browser-client.ts'
import { historyBed } from '../../../support/client/client-bed.ts'
import { opener } from '../../../support/wire/opened.ts'
import { freePort } from '../../../support/network/free-port.ts'
import {
  embedIn,
  hostApplication,
  serve,
  TOKEN,
} from '../../../support/application/host-application.ts'

const open = opener()

async function start() {
  const app = hostApplication()
  await embedIn(app, { directives: backendDirectives() })
  const url = `http://127.0.0.1:${(await serve(app)).port}`
  return { url, plugin: app.respcast, library: backendAt(url) }
}

test.each(['library', 'plugin'])(
  "the %s's token route is covered by a sign-out during its session check",
  async (kind) => {
    const { url, [kind]: respcast } = await start()
    const request = (user) =>
      respcast.tokenRoute({ user, grants: (id) => ({ channels: [`room:${id}`] }) })(
        new Request(url),
      )
    async function statusWith(user) {
      const headers = { authorization: `Bearer ${await (await request(user)).text()}` }
      return (await fetch(`${url}/publish/room:42`, { method: 'POST', headers, body: 'a' })).status
    }
    expect(await statusWith(() => respcast.signOut('42').then(() => '42'))).toBe(401)
    expect(await statusWith(() => '42')).toBe(200)
    const { status, headers } = await request(() => null)
    expect([status, headers.get('cache-control')]).toEqual([401, 'no-store'])
    await expect(request(() => ({ id: '42' }))).rejects.toThrow('user must be a string')
    expect(() => respcast.tokenRoute({ user() {} })).toThrow('grants')
  },
)

test.each(['library', 'plugin', 'outage'])(
  'a page continues from a snapshot of the %s without a hole or a duplicate',
  async (kind) => {
    const warn = vi.spyOn(console, 'warn').mockReturnValue()
    onTestFinished(() => warn.mockRestore())
    const {
      url,
      plugin,
      [kind]: respcast = backendAt(`http://127.0.0.1:${await freePort()}`),
    } = await start()
    const rows = []
    const post = (text) => rows.push(text) && plugin.publish('room:7', text)
    async function load() {
      await post('a')
      const loaded = [...rows]
      await post('b')
      return loaded
    }
    const client = connectBrowser(`${url.replace('http', 'ws')}/ws`, { token: TOKEN })
    onTestFinished(() => client.close())
    const store = channelStore(client, 'room:7', {
      ...(await respcast.snapshot('room:7', load, { timeoutMs: kind === 'outage' ? 100 : 60_000 })),
      codec: 'text',
      itemKey: (text) => text,
      onGap: () =>
        void plugin.snapshot('room:7', () => [...rows]).then((fresh) => store.offer(fresh)),
    })
    store.subscribe(() => undefined)
    await expect.poll(() => store.snapshot().value).toEqual(['a', 'b'])
    const isOutage = kind === 'outage'
    expect([Boolean(store.snapshot().gap), warn.mock.calls.length > 0]).toEqual([
      isOutage,
      isOutage,
    ])
  },
)

test.each([
  [1, 2],
  [Infinity, 3],
])('a gap is filled although %d snapshots have no position', async (failures, calls) => {
  const warn = vi.spyOn(console, 'warn').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  const bed = await historyBed(open, 'room:* count 2')
  const [client, other] = [bed.client(), bed.client()]
  await other.connect()
  const unreachable = backendAt(`http://127.0.0.1:${await freePort()}`)
  const rows = []
  const post = (...texts) => rows.push(...texts) && bed.publish('room:7', ...texts)
  let asked = 0
  const load = async () =>
    asked++ < failures
      ? unreachable.snapshot('room:7', () => [...rows], { timeoutMs: 100 })
      : { from: await other.position(), initial: [...rows] }
  const store = channelStore(client, 'room:7', {
    from: await other.position(),
    initial: [],
    codec: 'text',
    itemKey: (text) => text,
    onGap: () => void load().then((fresh) => store.offer(fresh)),
  })
  store.subscribe(() => undefined)
  await post('a')
  await expect.poll(() => store.snapshot().value).toEqual(['a'])
  client.disconnect()
  await post('b', 'c', 'd', 'e')
  client.retry()
  await expect.poll(() => asked).toBe(calls)
  await post('f')
  await expect.poll(() => store.snapshot().value.join('')).toBe('abcdef')
})

test.each([
  ['news', () => [], 'NOHISTORY'],
  ['room:7', Promise.resolve([]), 'BADREQUEST'],
])('a snapshot of %s rejects a mistake', async (channel, load, code) => {
  await expect((await start()).plugin.snapshot(channel, load)).rejects.toMatchObject({ code })
})

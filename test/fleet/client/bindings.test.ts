import { expect, test } from 'vitest'
import { channelStore } from '../../../web/bindings/store/channel-store.ts'
import type { ChannelOptions } from '../../../web/bindings/store/channel-store.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { CLIENTS } from '../../support/client/fallback-client.ts'
import { opener } from '../../support/wire/opened.ts'
import { eventually } from '../../support/upstream/real-fleet.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'

const open = opener()

test.each(CLIENTS)('over %s, bindings recover from a new epoch', async (_transport, connect) => {
  const upstream = await startStandalone()
  open.onEnd(() => upstream.stop())
  const server = await open.server({ directives: { upstream: upstream.url, history: 'room:*' } })
  const options = { token: await server.mint('42', { channels: ['*'] }), reconnect: { maxMs: 200 } }
  const [client, backend] = [connect(server.wsUrl, options), connectBrowser(server.wsUrl, options)]
  open.onEnd(() => [client, backend].forEach((each) => each.close()))
  let rows = ''
  const publish = async (row: string): Promise<void> => {
    rows += row
    await upstream.node.ask('PUBLISH', 'room:1', row)
    await eventually(async () => (await backend.history('room:1'))[0]?.text()).toBe(row)
  }
  const show = (more: ChannelOptions<string, string>) => {
    const store = channelStore<string, string>(client, 'room:1', {
      codec: 'text',
      initial: '',
      reduce: (all, { data }) => all + data,
      ...more,
    })
    store.subscribe(() => undefined)
    return store
  }
  await backend.subscribe('room:2', { from: 'now' }).ready
  const from = await backend.position()
  const kept = show({ from: { last: 50 } })
  const stored = show({
    from,
    onGap: (): void =>
      void backend.position().then((now) => stored.offer({ from: now, initial: rows })),
  })
  const stores = [kept, stored, show({ from: { last: 50 }, reloadOnGap: false })]
  const values = () => stores.map((store) => store.snapshot().value)
  await publish('a')
  await eventually(values).toEqual(['a', 'a', 'a'])

  client.disconnect()
  await publish('b')
  // The only recorder loses its subscription.
  await upstream.node.ask('CLIENT', 'KILL', 'TYPE', 'pubsub')
  await eventually(async () => parseInt(await backend.position())).toBeGreaterThan(parseInt(from))
  await publish('c')
  await client.connect()
  await eventually(values).toEqual(['abc', 'abc', 'a'])
  await publish('d')
  await eventually(values).toEqual(['abcd', 'abcd', 'ad'])
})

test.each(CLIENTS)(
  "over %s, a new page learns of the hole that a sole gateway's restart has left",
  async (_transport, connect) => {
    const upstream = await startStandalone()
    open.onEnd(() => upstream.stop())
    async function start() {
      const server = await open.server({
        directives: { upstream: upstream.url, history: 'room:*' },
      })
      const client = connect(server.wsUrl, {
        token: await server.mint('42', { channels: ['*'] }),
        codec: 'text',
      })
      open.onEnd(() => client.close())
      await client.subscribe('room:2', { from: 'now' }).caughtUp
      async function publish(text: string) {
        await upstream.node.ask('PUBLISH', 'room:1', text)
        await eventually(async () => (await client.history('room:1'))[0]?.text()).toBe(text)
      }
      async function replay() {
        const seen = []
        const room = client.subscribe('room:1', ({ data }) => seen.push(data), {
          from: { last: 50 },
          on: { gap: ({ replayed }) => seen.push(`gap, replayed: ${replayed}`) },
        })
        await room.caughtUp
        await room.unsubscribe()
        return seen
      }
      return { server, client, publish, replay }
    }
    const first = await start()
    await first.publish('1')
    expect(await first.replay()).toEqual(['1'])
    first.client.close()
    await first.server.stop()
    await upstream.node.ask('PUBLISH', 'room:1', '2')

    const { client, publish, replay } = await start()
    const clientGaps = []
    client.on('gap', (gap) => clientGaps.push(gap))
    expect(await replay()).toEqual(['1', 'gap, replayed: true'])
    await publish('3')
    expect(await replay()).toEqual(['1', 'gap, replayed: true', '3'])

    let [reduced, gaps] = [0, 0]
    const store = channelStore<string, string>(client, 'room:1', {
      from: { last: 50 },
      reloadOnGap: true,
      initial: '',
      reduce: (all, { data }) => (reduced++, all + data),
      onGap: () => gaps++,
    })
    store.subscribe(() => undefined)
    await eventually(() => gaps).toBe(1)
    await publish('4')
    await eventually(store.snapshot).toMatchObject({ value: '134', gap: { replayed: true } })
    expect([reduced, gaps]).toEqual([3, 1])
    // It shares the first one's subscription, and so reads the history by itself.
    expect(await replay()).toEqual(['1', 'gap, replayed: true', '3', '4'])
    expect(clientGaps).toEqual([])
  },
)

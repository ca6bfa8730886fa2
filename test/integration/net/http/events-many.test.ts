import { expect, test } from 'vitest'
import { openEvents, type EventSource } from '../../../support/wire/event-source.ts'
import { opener } from '../../../support/wire/opened.ts'
import { tokenOf } from '../../../support/upstream/real-fleet.ts'
import type { TestGateway } from '../../../support/server.ts'

const open = opener()

const directives = { history: 'room:*', presence: 'room:*' }

/** Opens a stream of `count` rooms, which use the parameters in rotation. */
async function stream(
  server: TestGateway,
  parameters: readonly string[],
  count: number,
): Promise<EventSource> {
  const query = Array.from(
    { length: count },
    (_, at) => `${parameters[at % parameters.length]}=room:${at}`,
  )
  const token = await tokenOf('42', 0, { channels: ['room:*'], presence: ['room:*'] })
  const source = await openEvents(server.httpPort, `/events?${query.join('&')}`, {
    authorization: `Bearer ${token}`,
  })
  open.onEnd(() => source.destroy())
  return source
}

test.each(['channel', 'follow', 'presence', 'presence-count', 'channel follow presence'])(
  'One stream holds ws-max-subscriptions names and no more: %s',
  async (words) => {
    const server = await open.server({ directives })
    const full = await stream(server, words.split(' '), 512)
    expect(full.status).toBe(200)
    const confirmed = (): number =>
      full.events.filter(({ event }) => event === 'subscribed' || event === 'presence').length
    await expect.poll(confirmed, { timeout: 10_000 }).toBe(512)
    const over = await stream(server, words.split(' '), 513)
    await over.ended()
    expect([over.status, over.text]).toEqual([
      400,
      expect.stringContaining('at most 512 subscriptions'),
    ])
  },
)

test('A stream replays many followed channels in the order of publishing', async () => {
  const server = await open.server({ directives })
  const channels = ['room:199', 'room:0', 'room:100']
  for (const channel of channels) {
    await server.core.publish('channel', Buffer.from(channel), Buffer.from('x'))
  }
  const source = await stream(server, ['last=1&follow', ...Array<string>(199).fill('follow')], 200)
  await expect
    .poll(() => source.events.filter(({ event }) => event === 'message'), { timeout: 10_000 })
    .toMatchObject(channels.map((channel) => ({ data: { channel } })))
})

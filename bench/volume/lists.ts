import assert from 'node:assert/strict'
import { listOf } from '../../shared/protocol/resp/shape.ts'
import { waitUntil } from '../../test/support/topologies/ask-node.ts'
import { request, type Bed } from './bed.ts'
import type { Row } from './measure.ts'

type Run = (bed: Bed, size: number) => Promise<unknown>

/** A row with all sessions in one room. Ten times the size is close to `maxclients`. */
function withSessions(name: string, run: Run): Row {
  return {
    name,
    size: 950,
    unit: 'sessions',
    directives: ['presence lobby:*', 'history lobby:*'],
    async prepare(bed, size) {
      await bed.sessions(size, (at) => ['lobby:1', `user:${at}`])
      await waitUntil(
        'all have joined',
        async () => listOf(await bed.admin.ask('PRESENCE', 'COUNT', 'lobby:1'))[0] === size,
      )
      return () => run(bed, size)
    },
  }
}

/** A row with one connection that holds all channels, and a tenth as many patterns. */
function withChannels(
  name: string,
  run: (bed: Bed, size: number, id: number) => Promise<unknown>,
): Row {
  return {
    name,
    size: 20_000,
    unit: 'channels',
    async prepare(bed, size) {
      const line = bed.connect()
      await line.ask('HELLO', '3')
      for (let first = 0; first < size; first += 1_000) {
        const length = Math.min(1_000, size - first)
        const names = Array.from({ length }, (_, at) => `room:${first + at}`)
        line.send('SUBSCRIBE', ...names)
        line.send('PSUBSCRIBE', ...names.slice(0, length / 10).map((each) => `sub${each}:*`))
        await line.ask('PING')
      }
      const id = Number(await line.ask('CLIENT', 'ID'))
      return () => run(bed, size, id)
    },
  }
}

/** Sends the commands of a console view. A gateway gets those that begin with `*` through `RESPCAST FLEET`. */
async function poll({ admin, setup }: Bed, ...commands: string[]): Promise<void> {
  for (const command of commands)
    await admin.ask(...command.replace(/^\*/, setup.isGateway ? 'RESPCAST FLEET ' : '').split(' '))
}

export const LIST_ROWS: readonly Row[] = [
  withSessions('members', async ({ backend }, size) => {
    assert.equal((await backend.members('lobby:1')).count, size)
  }),
  withSessions('POST /presence, GET /events', async ({ backend, url }) => {
    const token = await backend.token('user-0', { channels: ['lobby:1'], presence: ['lobby:1'] })
    const headers = { authorization: `Bearer ${token}` }
    await request(
      `${url}/presence/lobby:1`,
      { method: 'POST', headers, body: 'typing' },
      [200, 204],
    )
    const { body } = await fetch(`${url}/events?presence=lobby:1`, { headers })
    for await (const chunk of body) if (Buffer.from(chunk).includes('event: presence')) return
    assert.fail('no presence event')
  }),
  withChannels('channels: subscribed', async ({ backend }, size) => {
    assert.equal((await backend.channels()).channels.length, size)
  }),
  withChannels('console: channels and patterns', (bed) =>
    poll(bed, 'PUBSUB CHANNELS', '*RESPCAST PATTERNS', '*RESPCAST TOP'),
  ),
  withChannels("console: a connection's subscriptions", (bed, _size, id) =>
    poll(bed, `*RESPCAST SUBSCRIPTIONS ${id}`, `*CLIENT LIST ID ${id}`),
  ),
  withSessions('console: connections and sessions', (bed) =>
    poll(
      bed,
      '*RESPCAST CLIENTS COUNT 2000',
      '*RESPCAST CLIENTS MATCH user-1 COUNT 2000',
      '*RESPCAST CLIENTS USER jwt:user-1',
      '*RESPCAST SEEN user',
      '*RESPCAST USER jwt:user-1',
    ),
  ),
  withSessions("console: a channel's subscribers and members", (bed) =>
    poll(
      bed,
      '*RESPCAST CHANNEL lobby:1',
      '*RESPCAST FOLLOWERS lobby:1',
      'PRESENCE SCAN lobby:1 0 COUNT 500',
    ),
  ),
  withSessions('console: overview, health and gateways', (bed) =>
    poll(
      bed,
      '*INFO everything',
      '*RESPCAST HISTORY',
      '*RESPCAST TOP',
      '*RESPCAST USAGE',
      'RESPCAST NODES',
      'CONFIG GET *',
    ),
  ),
  {
    name: 'console: users',
    size: 100,
    unit: 'ACL users',
    async prepare(bed, size) {
      await bed.admin.repeat(size, (at) => [
        'ACL',
        'SETUSER',
        `role:${at}`,
        `&team:${at}:*`,
        '+@pubsub',
      ])
      return () => poll(bed, 'ACL LIST', '*RESPCAST USAGE')
    },
  },
]

import { expect, test } from 'vitest'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { userOf } from '../../support/wire/presence-user.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'

const JOIN = '__respcast__:join:room:1'
const ALL = { channels: ['*'], presence: ['*'] }

test('tokens cannot use the event channels of another namespace, and password users can', async () => {
  const fleet = await RealFleet.start()
  const [shop, blog] = await Promise.all([
    fleet.add('shop', {
      directives: { 'upstream-namespace': 'shop', presence: 'room:*', 'notify-events': 'members' },
    }),
    fleet.add('blog', {
      directives: { 'upstream-namespace': 'blog', presence: '*', history: '__respcast__:*' },
    }),
  ])
  const token = await LineConnection.open(blog.port, await tokenOf('eve', 0, ALL))
  const backend = await LineConnection.open(blog.port)
  const { http, stream } = await userOf(blog.httpPort, 'eve', ALL)
  const events = await stream('pattern=*')
  for (const client of [token, backend]) {
    client.raw.command('PSUBSCRIBE', '*')
    await client.ask('PING')
  }

  const ann = await LineConnection.open(shop.port, await tokenOf('ann'))
  ann.raw.command('SUBSCRIBE', 'room:1')
  const channels = (client: LineConnection) => client.pushes('pmessage').map(([, , name]) => name)
  await eventually(() => channels(backend)).toEqual([JOIN])
  await backend.ask('PUBLISH', JOIN, 'jwt:bob')
  await backend.ask('PUBLISH', 'news', 'last')
  await eventually(() => channels(backend)).toEqual([JOIN, JOIN, 'news'])
  await eventually(() => channels(token)).toEqual(['news'])
  await eventually(() => JSON.stringify(events.events)).toContain('last')
  expect(JSON.stringify(events.events)).not.toContain(JOIN)

  for (const command of [
    `SUBSCRIBE ${JOIN}`,
    `SSUBSCRIBE ${JOIN}`,
    `PUBLISH ${JOIN} x`,
    `SPUBLISH ${JOIN} x`,
    `XSUBSCRIBE STREAMS news ${JOIN} 0 0`,
    `XRANGE ${JOIN} - +`,
    `XREVRANGE ${JOIN} + -`,
    `PRESENCE WATCH ${JOIN}`,
    `PRESENCE COUNT news ${JOIN}`,
  ]) {
    const reply = await token.ask(...command.split(' '))
    expect(`${command}: ${reply.join(' ')}`).toContain('NOPERM')
  }
  for (const route of ['/events?channel=', '/events?follow=', '/events?presence=', '/history/']) {
    expect((await http.send(route + JOIN)).status).toBe(403)
  }
  expect((await http.post(`/publish/${JOIN}`, 'x')).status).toBe(403)
})

import { expect, test } from 'vitest'
import { presenceOf, userOf } from '../../support/wire/presence-user.ts'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'

test('GET /events?presence sees state that is set through another gateway', async () => {
  const fleet = await RealFleet.start()
  const directives = { presence: 'room:*' }
  const [a, b] = await Promise.all([fleet.add('a', { directives }), fleet.add('b', { directives })])
  const [here, there] = [await userOf(a.httpPort, 'ann'), await userOf(b.httpPort, 'ann')]
  const source = await here.stream('channel=room:7&presence=room:7')
  const last = () => presenceOf(source).at(-1)
  await eventually(last).toMatchObject({ count: 1 })
  expect((await there.http.post('/presence/room:7', 'away')).status).toBe(204)
  await eventually(last).toMatchObject({ members: { 'jwt:ann': { state: 'away' } } })
  expect((await there.http.post('/presence/room:8', 'away')).status).toBe(409)
})

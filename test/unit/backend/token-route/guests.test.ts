import { expect, test, vi } from 'vitest'
import { createBackend, defineChannels } from '../../../../server/backend/index.ts'
import { claimsOf } from '../../../../shared/token/decode.ts'
import { tokenRequest } from '../../../support/application/declared.ts'

function start() {
  const subscribe = vi.fn<() => boolean>(() => true)
  const channels = defineChannels({ open: { guests: true, subscribe }, closed: { subscribe } })
  const route = createBackend({
    env: { RESPCAST_JWT_SECRET: 'x'.repeat(32) },
    channels,
  }).tokenRoute({
    user: ({ headers }) => headers.get('user'),
    grants: () => ({ roles: ['member'] }),
  })
  const ask = async (user, more) => (await route(tokenRequest([], user, more))).text()
  return { subscribe, route, ask }
}

test('a guest gets only the templates with guests, whose callbacks get the request', async () => {
  const { subscribe, route } = start()
  const request = tokenRequest(['open', 'closed'], '')
  expect(claimsOf(await (await route(request)).text()).respcast).toEqual({ subscribe: ['open'] })
  expect(subscribe.mock.calls).toEqual([[null, {}, { request, signal: expect.any(AbortSignal) }]])
})

test("only a guest's secret or token gives its id again", async () => {
  const { ask } = start()
  const token = await ask('')
  const { sub, respcast_status } = claimsOf(token)
  const bodies = [
    { guest: respcast_status.guest },
    { token },
    {},
    { guest: sub },
    { guest: sub.slice(6) },
    { guest: 'ann' },
  ]
  const ids = await Promise.all(bodies.map(async (body) => claimsOf(await ask('', body)).sub))
  expect(ids.map((id) => id === sub)).toEqual([true, true, false, false, false, false])
  for (const id of ids) expect(id).toMatch(/^guest~[\w-]{22}$/)
  await expect(ask(sub)).rejects.toThrow('reserved for guests')
})

test('a user without a session does not become a guest', async () => {
  const { ask, route } = start()
  expect((await route(tokenRequest(['open'], '', { token: await ask('ann') }))).status).toBe(401)
})

import { fastify } from 'fastify'
import { expect, expectTypeOf, test } from 'vitest'
import type { RespcastDecorator, RespcastHandle } from '../../../../server/host/embedding/handle.ts'

// `npm run typecheck` compiles this file.

class Double implements RespcastDecorator {
  publish = async (): Promise<number> => 1
  spublish = this.publish
  onPublish(): void {}
  async position(): Promise<string> {
    return '1-1'
  }
}

test('test doubles need none of the backend methods', async () => {
  const handle: RespcastHandle = {
    publish: async (channel) => channel.length,
    spublish: async () => 1,
  }
  const declared: RespcastDecorator = {
    ...handle,
    onPublish: () => {},
    position: async () => '1-1',
  }
  const apps = [
    fastify().decorate('respcast', handle),
    fastify().decorate('respcast', declared),
    fastify().decorate('respcast', new Double()),
    fastify().decorate('respcast', {
      publish: async (channel, payload) => channel.length + payload.length,
      spublish: async () => 1,
    }),
  ]
  for (const app of apps) expect(await app.respcast.publish('a', '', { id: '1' })).toBe(1)
})

test('the methods are typed, and not optional', async () => {
  const ban = async () => ({ user: 'jwt:42', subject: '42', sessions: 2 })
  const { respcast } = fastify().decorate('respcast', {
    publish: async () => 1,
    spublish: async () => 1,
    ban,
  })
  const { sessions } = await respcast.ban('42', { seconds: 1 })
  expectTypeOf(sessions).toEqualTypeOf<number>()
  expect(sessions).toBe(2)
  await respcast.ban({ user: '42' })
  // @ts-expect-error -- There is no such argument.
  await respcast.ban('42', { minutes: 1 })
  // @ts-expect-error -- The user is required.
  await respcast.ban()
})

/** The backend library at a gateway. */
import { fastify } from 'fastify'
import { describe, expect, onTestFinished, test } from 'vitest'
import { respcast } from '../../../server/index.ts'
import { ownIdsSuite } from '../../integration/backend/own-ids.suite.ts'
import {
  BACKEND_ENV,
  backendAt,
  backendDirectives,
} from '../../support/application/backend-library.ts'
import type { Directives } from '../../support/core/settings.ts'
import { folderWith } from '../../support/folder.ts'
import { commandHere } from '../../support/process.ts'
import { Node } from '../../support/topologies/node.ts'
import { gatewayOn } from '../../support/upstream/gateway-on.ts'

async function startUpstream(): Promise<{ readonly url: string }> {
  const node = await Node.start()
  onTestFinished(() => node.stop())
  return { url: `redis://127.0.0.1:${node.port}` }
}

ownIdsSuite(async (directives: Directives) => gatewayOn(await startUpstream(), directives))

describe('the receiver count', () => {
  const messages = (length: number) =>
    Array.from({ length }, () => ({ channel: 'room:7', payload: 'x' }))

  async function overHttp() {
    const gateway = await gatewayOn(await startUpstream(), backendDirectives())
    return backendAt(`http://127.0.0.1:${gateway.httpPort}`)
  }

  async function embedded() {
    const app = fastify()
    onTestFinished(() => app.close())
    const { url } = await startUpstream()
    const directives = { upstream: url, port: 0, history: 'room:*', dir: folderWith() }
    await app.register(respcast, { directives })
    await app.listen({ port: 0, host: '127.0.0.1' })
    return app.respcast
  }

  test.each([overHttp, embedded])('is undefined for every method: %o', async (start) => {
    const methods = await start()
    const single = await methods.publish('room:7', 'x')
    const others = await Promise.all([
      methods.publish('room:7', 'x'),
      methods.publish('room:7', 'x', { id: 'a' }),
      methods.emit('room:7', 'changed'),
      methods.emit(['room:7', 'room:8'], 'changed'),
      'spublish' in methods ? methods.spublish('room:7', 'x') : undefined,
    ])
    expect([single, ...others]).toEqual(Array.from({ length: 6 }))
    for (const length of [1, 2, 200])
      expect(await methods.publishBatch(messages(length))).toEqual(Array.from({ length }))
  })

  test('is undefined beside a message that fails, whose batch marks its counts', async () => {
    const { publish, publishBatch } = await overHttp()
    await publish('room:7', 'first', { id: 'a' })
    expect(
      await Promise.allSettled([publish('room:7', 'x', { id: 'a' }), publish('room:7', 'x')]),
    ).toEqual([expect.objectContaining({ status: 'rejected' }), { status: 'fulfilled' }])
    for (const length of [1, 200]) {
      const batch = [{ channel: 'room:7', payload: 'x', id: 'a' }, ...messages(length)]
      await expect(publishBatch(batch)).rejects.toMatchObject({ code: 'KEYREUSED', exact: false })
    }
  })

  test('is not printed by the command line', async () => {
    const upstream = await startUpstream()
    const { port, httpPort } = await gatewayOn(upstream, backendDirectives())
    const cwd = folderWith({
      password: Buffer.from(BACKEND_ENV.RESPCAST_PASSWORD).toString('latin1'),
      'gateway.conf': `port ${port}\nupstream ${upstream.url}\n`,
    })
    const login = '--user backend --password-file password'
    for (const target of [
      `--port ${port}`,
      `${login} gateway.conf`,
      `${login} --url http://127.0.0.1:${httpPort}`,
    ]) {
      const args = `publish room:7 x ${target}`.split(' ')
      expect(await commandHere(args, cwd)).toMatchObject({ code: 0, output: 'published\n' })
    }
  })
})

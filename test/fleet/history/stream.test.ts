import { createClient } from '@redis/client'
import { expect, onTestFinished, test } from 'vitest'
import { publishStream, readStream } from '../../../web/ai/stream/index.ts'
import { Balancer } from '../../chaos/restart/balancer.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import {
  embedIn,
  hostApplication,
  serve,
  TOKEN,
} from '../../support/application/host-application.ts'
import { manualSource, watch } from '../../support/client/streams.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { untilEnd } from '../../support/until-end.ts'

function connectRedis(url) {
  const redis = createClient({ url }).on('error', () => {})
  onTestFinished(() => redis.destroy())
  return redis.connect()
}

function read(url, handle) {
  const client = connectBrowser(url, { token: TOKEN })
  onTestFinished(() => client.close())
  return watch(readStream(client, handle))
}

test("a stream survives the loss of its producer's gateway", async () => {
  const { url: upstream } = await untilEnd(startStandalone())
  const start = () =>
    untilEnd(GatewayProcess.start({ upstream, directives: ['--history', 'answer:*'] }))
  const [first, second, balancer] = [await start(), await start(), await untilEnd(Balancer.start())]
  for (const each of [first, second])
    balancer.add({ port: each.port, isReady: async () => each.isAlive })
  const source = manualSource()
  const redis = await connectRedis(`redis://127.0.0.1:${balancer.port}`)
  const handle = await publishStream(redis, 'answer:9', source.chunks)
  const seen = read(second.wsUrl, handle)
  source.write('a')
  await expect.poll(() => seen.chunks).toEqual(['a'])
  expect(balancer.loads).toEqual([1, 0])

  first.pause()
  source.write('b')
  source.end()
  await first.kill()
  await handle.done
  expect(await seen.settled).toMatchObject({ chunks: ['a', 'b'], outcome: 'end' })
})

test('a producer at the upstream needs the gateway option, which can be an embedded gateway', async () => {
  const { url: upstream } = await untilEnd(startStandalone())
  const app = hostApplication()
  await embedIn(app, { directives: { upstream, history: 'answer:*' } })
  const { port } = await serve(app)
  const redis = await connectRedis(upstream)
  await expect(publishStream(redis, 'answer:9', [])).rejects.toThrow('set the gateway option')

  const handle = await publishStream(redis, 'answer:9', ['a', 'b'], { gateway: app.respcast })
  expect(await read(`ws://127.0.0.1:${port}/ws`, handle).settled).toMatchObject({
    chunks: ['a', 'b'],
    outcome: 'end',
  })
})

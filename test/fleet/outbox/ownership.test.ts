import { expect, test } from 'vitest'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { startRelay, usePostgres } from '../../support/outbox/bed.ts'
import { TEST_SECRET } from '../../support/server.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { untilEnd } from '../../support/until-end.ts'

const newDatabase = usePostgres()

const [OLD, NEW] = [TEST_SECRET.toString(), 'another secret with more than 32 bytes']

function startWith(url: string, secret: string, previous?: string) {
  const env = {
    RESPCAST_CONF_JWT_SECRET: secret,
    ...(previous && {
      RESPCAST_CONF_JWT_PREVIOUS_SECRET: previous,
      RESPCAST_CONF_JWT_PREVIOUS_SECRET_UNTIL: `${Math.floor(Date.now() / 1000) + 3600}`,
    }),
  }
  return untilEnd(GatewayProcess.start({ outbox: url, env }))
}

const keysIn = async (query) => (await query('select keys from respcast.state'))[0].keys

test('a server with other keys takes nothing, even alone, until the outbox is released', async () => {
  const { url, query, drained } = await newDatabase()
  const owner = await startWith(url, OLD)
  await expect.poll(() => keysIn(query)).toHaveLength(1)
  await owner.kill('SIGTERM')
  await query("select respcast.recheck('ann')")

  const other = await startWith(url, NEW)
  await expect.poll(() => other.log).toMatch(/other token keys.*select respcast.release\(\)/)
  expect(await query('select from respcast.outbox')).toHaveLength(1)
  await query(namedBlock('docs/guides/outbox.md', 'release.sql'))
  await drained()
})

test('a rotation passes the outbox on, also while no call comes', async () => {
  const { url, query, drained } = await newDatabase()
  for (const [count, secret, previous] of [
    [1, OLD],
    [2, NEW, OLD],
  ] as const) {
    const server = await startWith(url, secret, previous)
    await expect.poll(() => keysIn(query)).toHaveLength(count)
    await server.kill('SIGTERM')
  }
  await query("select respcast.recheck('ann')")
  await startWith(url, NEW)
  await drained()
})

test.each(['no upstream', 'another upstream'])(
  'a server with %s whose rows another has taken has its pages reload',
  async (kind) => {
    const { url, query, drained } = await newDatabase()
    const own = async () =>
      kind === 'no upstream' ? {} : { upstream: (await untilEnd(startStandalone())).url }
    const relays = [await startRelay(url, await own()), await startRelay(url, await own())]
    const pages = await Promise.all(relays.map((relay) => relay.page('ann')))
    // Each has polled once since it was ready.
    for (const relay of relays) {
      relay.core.counters.outbox.oldestSeconds = NaN
      await relay.polled()
    }
    await query("select respcast.publish('news', 'hello')")
    await drained()
    await expect.poll(() => pages.flatMap(({ messages }) => messages)).toEqual(['hello'])

    const missed = pages.findIndex(({ messages }) => messages.length === 0)
    await expect.poll(() => pages[missed].pushes).toContain('outage')
    expect(relays[missed].log()).toContain('Give all servers the same upstream')
    expect(relays[1 - missed].log()).not.toContain('Give all servers the same upstream')
  },
)

test('gateways, and a server that follows another, report no split', async () => {
  const { url, query, drained } = await newDatabase()
  const earlier = await startWith(url, OLD)
  await query("select respcast.publish('news', 'first')")
  await drained()
  await earlier.kill('SIGTERM')

  const upstream = (await untilEnd(startStandalone())).url
  const relays = [await startRelay(url, { upstream }), await startRelay(url, { upstream })]
  const page = await relays[0].page('ann')
  for (let count = 1; count <= 10; count++) {
    await query("select respcast.publish('news', 'hello')")
    await expect.poll(() => page.messages).toHaveLength(count)
  }
  for (const relay of relays) expect(await relay.metrics()).toContain('{kind="split"} 0')
})

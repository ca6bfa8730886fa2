import { expect, test } from 'vitest'
import { RESPCAST_VERSION } from '../../../server/foundation/base/version.ts'
import { itemsOf } from '../../../server/fleet/upstream/replies.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'
import { variants } from '../../support/variants.ts'

const [NODES, STATE] = ['{respcast:default}:nodes', '{respcast:default}:state']
const [MAJOR, MINOR] = RESPCAST_VERSION.split('.').map(Number) as [number, number]
const directives = { history: [['room:*']], presence: 'room:*' }

/** Registers a peer with the fields of 0.1.0, which every release writes. */
function register({ upstream }: RealFleet, version: string, leaseMs = 600_000) {
  const record = {
    ...{ name: 'peer', version, addresses: { resp: '', http: '', admin: '' }, startedAtMs: 1 },
    ...{ clients: 0, sessions: 0, subscriptions: 0, applied: '', isDraining: false },
    ...{ digests: { issuers: 'i', acl: 'a' }, parts: ['m', 'u', 'r', 'k'] },
  }
  const line = `1 ${Date.now() + leaseMs} ${JSON.stringify(record)}`
  return upstream.ask('HSET', NODES, '0123456789abcdef', line)
}

test.each(variants(['0.1.0', `${MAJOR}.${MINOR + 2}.0`]))(
  'a gateway neither serves nor writes until the lease of a peer of %s ends',
  async (version) => {
    const fleet = await RealFleet.start()
    const list = async (...command: string[]) =>
      itemsOf(await fleet.upstream.ask(...command)).map(textOf)
    await register(fleet, version)
    const a = await fleet.add('a', { directives, isUnready: true })
    const problem = `gateway 'peer' runs version ${version},`
    await eventually(() => a.problems()).toContainEqual(expect.stringContaining(problem))
    expect(await a.ask('PUBLISH room:1 x')).toMatch(/^-TRYAGAIN/)
    expect(await a.ask('SUBSCRIBE room:1')).toMatch(/^-TRYAGAIN/)
    for (let beats = 0; beats < 4; beats++) {
      const before = await list('HVALS', NODES)
      await eventually(() => list('HVALS', NODES)).not.toEqual(before)
    }
    expect(a.warnings(/runs version/)).toMatchObject([{ level: 'error', node: 'peer', version }])
    expect((await list('KEYS', '*')).toSorted()).toEqual([NODES, STATE])
    expect((await list('HKEYS', STATE)).toSorted()).toEqual(['epoch', 'format'])

    await register(fleet, version, 0)
    await a.ready()
    await a.ask('PUBLISH room:1 x')
    await eventually(() => a.ask('XRANGE room:1 - +')).toHaveLength(1)
  },
)

test('a gateway joins the next minor version, and stays ready when an old one appears', async () => {
  const fleet = await RealFleet.start()
  await register(fleet, `${MAJOR}.${MINOR + 1}.0`)
  const a = await fleet.add('a', { directives })
  await register(fleet, '0.1.0')
  await eventually(() => a.warnings(/runs version 0\.1\.0/)).toHaveLength(1)
  expect(await a.problems()).toEqual([])
})

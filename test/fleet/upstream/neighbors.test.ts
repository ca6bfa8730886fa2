import { expect, onTestFinished, test } from 'vitest'
import { textOf } from '../../support/topologies/ask-node.ts'
import { startCluster } from '../../support/topologies/cluster.ts'
import { eventually, RealFleet, tokenOf, type Member } from '../../support/upstream/real-fleet.ts'
import { variants } from '../../support/variants.ts'

const REJECTED = /already serves another deployment .*another Redis server.*upstream-namespace/

const on = (fleet: RealFleet, database: number, more = {}) => ({
  upstream: `redis://127.0.0.1:${fleet.upstream.port}/${database}`,
  ...more,
})
const problemsOf = async (gateway: Member) => (await gateway.problems()).join()

async function expectRejected(gateway: Member): Promise<void> {
  await eventually(() => problemsOf(gateway)).toMatch(REJECTED)
  for (const command of [
    `AUTH jwt ${await tokenOf('1')}`,
    'SUBSCRIBE inbox:1',
    'PUBLISH inbox:1 x',
  ])
    expect(await gateway.ask(command)).toMatch(/^-TRYAGAIN/)
}

test.each(
  variants([
    [0, 1, 'yes'],
    [1, 0, 'yes'],
    [2, 0, 'no'],
  ]),
)(
  'beside a deployment on database %i, one on %i serves nobody and writes nothing (SELECT: %s)',
  async (first, second, maySelect) => {
    const fleet = await RealFleet.start()
    const rules = { history: 'inbox:*', presence: 'inbox:*' }
    const production = await fleet.add('a', { directives: on(fleet, first, rules) })
    if (maySelect === 'no') await fleet.upstream.ask('ACL', 'SETUSER', 'default', '-select')
    const staging = await fleet.add('b', { directives: on(fleet, second, rules), isUnready: true })
    await expectRejected(staging)
    expect(await problemsOf(staging)).toContain(`on database ${first}`)
    expect(staging.warnings(REJECTED)).toHaveLength(1)
    await staging.ask('TOKEN REVOKE SUB 1')
    expect(await keyspaceOf(fleet)).toEqual([`db${first}`])
    expect(await production.problems()).toEqual([])
  },
)

async function keyspaceOf(fleet: RealFleet): Promise<string[]> {
  return textOf(await fleet.upstream.ask('INFO', 'keyspace')).match(/^db\d+/gm) ?? []
}

test('a rejected gateway does not take over while the deployment restarts, even without any data', async () => {
  const fleet = await RealFleet.start()
  const production = await fleet.add('a')
  const staging = await fleet.add('b', { directives: on(fleet, 1), isUnready: true })
  await expectRejected(staging)
  await production.wipe()
  await fleet.upstream.ask('FLUSHALL')
  await production.start()
  await expectRejected(staging)
})

test('a deployment that has just lost its keys still counts', async () => {
  const fleet = await RealFleet.start()
  await fleet.add('a')
  await fleet.upstream.ask('FLUSHALL')
  await expectRejected(await fleet.add('b', { directives: on(fleet, 1), isUnready: true }))
})

test('of two deployments that start together, exactly one serves', async () => {
  const fleet = await RealFleet.start()
  const both = await Promise.all(
    [0, 1].map((at) => fleet.add(`g${at}`, { directives: on(fleet, at), isUnready: true })),
  )
  await eventually(async () => (await Promise.all(both.map(problemsOf))).toSorted()).toEqual([
    '',
    expect.stringMatching(REJECTED),
  ])
})

test('a deployment that accepts the sharing does not lock the other out', async () => {
  const fleet = await RealFleet.start()
  const production = await fleet.add('a')
  await fleet.add('b', { directives: on(fleet, 1, { 'upstream-namespace': 'staging' }) })
  const next = await fleet.add('c')
  await production.crash()
  await next.wipe()
  await next.start()

  await fleet.upstream.ask('FLUSHDB')
  await eventually(() => keyspaceOf(fleet)).toEqual(['db0', 'db1'])
  await next.stop()
  await fleet.upstream.ask('FLUSHDB')
  await next.start()
  expect(next.warnings(REJECTED)).toEqual([])
})

test('state from another upstream does not admit a gateway', async () => {
  const [own, shared] = [await RealFleet.start(), await RealFleet.start()]
  await shared.add('a')
  const staging = await own.add('b', { directives: on(own, 1) })
  await expectRejected(await staging.restart({ directives: on(shared, 1), isUnready: true }))
})

test('a stopped deployment and a development gateway are not in the way', async () => {
  const fleet = await RealFleet.start()
  await (await fleet.add('a')).stop()
  await fleet.add('dev', { directives: { 'upstream-namespace': 'dev.default' } })
  expect(await (await fleet.add('b', { directives: on(fleet, 1) })).problems()).toEqual([])
})

test('a deployment is found on any node of a cluster', async () => {
  const cluster = await startCluster({ hasReplicas: false })
  onTestFinished(() => cluster.stop())
  const fleet = await RealFleet.start()
  const portOf = (namespace: string) => cluster.portFor(`{respcast:${namespace}}`)
  const own = await portOf('default')
  let name = 'shop'
  while ((await portOf(name)) === own) name += 's'
  const upstream = cluster.url
  await fleet.add('a', { directives: { upstream, 'upstream-namespace': name } })
  await expectRejected(await fleet.add('b', { directives: { upstream }, isUnready: true }))
})

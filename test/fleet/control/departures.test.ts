import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import {
  eventually,
  fieldsOf,
  RealFleet,
  tokenOf,
  type Member,
  type Reply,
} from '../../support/upstream/real-fleet.ts'
import { askNode, textOf } from '../../support/topologies/ask-node.ts'

const TAG = '{respcast:default}'

/** No lease ends during a test. */
const LONG_LEASE = { 'upstream-lease': '120' }
const SHORT_LEASE = { 'upstream-lease': '3' }

async function nodesAt(gateway: Member): Promise<Record<string, Reply>[]> {
  return ((await gateway.ask('RESPCAST NODES')) as readonly Reply[]).map(fieldsOf)
}

const idsAt = async (gateway: Member) => (await nodesAt(gateway)).map(({ id }) => String(id))
const idOf = async (gateway: Member) => (await idsAt(gateway))[0] ?? ''

/** Two gateways with a signing key, once `b` waits for `a`. */
async function signedPair() {
  const keyFile = join(folderWith(), 'control.key')
  writeFileSync(keyFile, 'k'.repeat(32), { mode: 0o600 })
  const directives = { ...LONG_LEASE, 'upstream-control-key-file': keyFile }
  const fleet = await RealFleet.start()
  const [a, b] = [await fleet.add('a', { directives }), await fleet.add('b', { directives })]
  return { fleet, a, b }
}

/** Stops a gateway without a word to the upstream. */
async function crash(gateway: Member): Promise<void> {
  await gateway.link.stop()
  await gateway.stop()
  await gateway.link.accept()
}

describe('a gateway that stops cleanly', () => {
  test('is not waited for by later commands', async () => {
    const { a, b } = await signedPair()
    await a.stop()
    expect(await b.ask('TOKEN REVOKE SUB x')).toBe(0)
    expect(await b.ask('ACL SETUSER app on')).toBe('OK')
    expect(Object.keys(await b.nodes())).toEqual(['b'])
  })

  test('ends the wait of a command in flight', async () => {
    const { fleet, a, b } = await signedPair()
    const logLength = () => askNode(fleet.upstream, 'XLEN', `${TAG}:log`)
    const before = await logLength()
    a.link.hold('down')
    const reply = b.ask('TOKEN REVOKE SUB x WAIT ALL 60000')
    await eventually(logLength).not.toBe(before)
    const stopped = a.stop()
    expect(fieldsOf(await reply)).toMatchObject({ confirmed: [], missing: [], 'fenced-by': 0 })
    a.link.release()
    await stopped
  })

  test('is dropped by a gateway that was disconnected at the time', async () => {
    const { a, b } = await signedPair()
    await b.link.stop()
    await a.stop()
    await b.link.accept()
    await eventually(async () => Object.keys(await b.nodes())).toEqual(['b'])
  })
})

test('a gateway is waited for despite a lost record and forged tombstones', async () => {
  const { fleet, a, b } = await signedPair()
  const id = await idOf(a)
  await a.link.stop()
  await askNode(fleet.upstream, 'HDEL', `${TAG}:nodes`, id)
  const forged = [`-${id}:-`, `-${id}:${'0'.repeat(64)}`]
  const stored = forged.map((text) => `${Date.now() + 60_000} ${text}`).join(' ')
  await askNode(fleet.upstream, 'HSET', `${TAG}:state`, 'stopped', stored)
  for (const text of forged) await askNode(fleet.upstream, 'PUBLISH', `${TAG}:ask`, text)
  // The wait outlasts a heartbeat, which reads the stored ones.
  const reply = await b.ask('TOKEN REVOKE SUB x WAIT ALL 1500')
  expect(fieldsOf(reply)).toMatchObject({ missing: ['a'] })
})

test('a starting gateway is not waited for, and has the change before it serves', async () => {
  const fleet = await RealFleet.start()
  const acl = (...rules: string[]) => askNode(fleet.upstream, 'ACL', 'SETUSER', 'late', ...rules)
  // Without HSCAN it can register, but cannot read the shared state.
  await acl('on', 'nopass', '~*', '&*', '+@all', '-hscan')
  const b = await fleet.add('b')
  const directives = {
    ...LONG_LEASE,
    'upstream-user': 'late',
    'upstream-password-file': join(folderWith({ password: 'any' }), 'password'),
  }
  const a = await fleet.add('a', { directives, isUnready: true })
  await eventually(() => idsAt(b)).toHaveLength(2)
  const token = await tokenOf('x', 5_000)
  expect(await b.ask('TOKEN REVOKE SUB x')).toBe(0)
  await acl('+hscan')
  await a.ready()
  expect(await a.ask(`AUTH jwt ${token}`)).toBe('-WRONGPASS token revoked')
  expect(fieldsOf(await b.ask('TOKEN REVOKE SUB y WAIT ALL 20000'))).toMatchObject({
    confirmed: ['a'],
  })
})

describe('the entry of a crashed gateway', () => {
  test('is replaced by its next run, and not by a namesake on other ports', async () => {
    const fleet = await RealFleet.start()
    const ports = {
      port: `${await freePort()}`,
      'http-port': `${await freePort()}`,
      'admin-port': `${await freePort()}`,
    }
    const a = await fleet.add('twin', { directives: { ...SHORT_LEASE, ...ports } })
    const other = await fleet.add('twin', { directives: SHORT_LEASE })
    const b = await fleet.add('b')
    const hasAddress = ({ addresses }: Record<string, Reply>) =>
      fieldsOf(addresses ?? [])['resp'] !== ''
    await eventually(async () => (await nodesAt(b)).filter(hasAddress)).toHaveLength(3)
    const kept = [await idOf(b), await idOf(other)]
    await crash(other)
    await crash(a)
    await a.start()
    const expected = [...kept, await idOf(a)].toSorted()
    for (const gateway of [a, b]) {
      await eventually(async () => (await idsAt(gateway)).toSorted()).toEqual(expected)
    }
  })

  test('ages out five minutes after its lease has ended', async () => {
    const fleet = await RealFleet.start()
    const [a, b] = [await fleet.add('a'), await fleet.add('b')]
    const id = await idOf(a)
    await crash(a)
    const line = textOf(await askNode(fleet.upstream, 'HGET', `${TAG}:nodes`, id))
    const endedAgo = (ms: number) =>
      askNode(
        fleet.upstream,
        'HSET',
        `${TAG}:nodes`,
        id,
        line.replace(/ \d+/, ` ${Date.now() - ms}`),
      )
    await endedAgo(200_000)
    await eventually(async () => (await b.nodes())['a']?.['fenced']).toBe(1)
    await endedAgo(301_000)
    await eventually(() => idsAt(b)).toEqual([await idOf(b)])
  })
})

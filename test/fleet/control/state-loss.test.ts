import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { encodeEntry } from '../../../server/access/token/revoke/log.ts'
import {
  fieldsOf,
  eventually,
  RealFleet,
  tokenOf,
  type Member,
  type Reply,
} from '../../support/upstream/real-fleet.ts'

const REVOKED = '-WRONGPASS token revoked'
const TRY_AGAIN = expect.stringMatching(/^-TRYAGAIN/)
const MEMBER = 'user role:member off &news +subscribe\n'

const login = async (gateway: Member, sub: string) => gateway.ask(`AUTH jwt ${await tokenOf(sub)}`)

async function revocationsOf(gateway: Member) {
  return ((await gateway.ask('TOKEN REVOCATIONS')) as readonly Reply[]).map(fieldsOf)
}

async function bannedAt(gateway: Member) {
  return (await revocationsOf(gateway)).map(({ target }) => String(target)).toSorted()
}

/** A token log of a gateway that numbered its revocations from 1. */
function logWithBans(subs: readonly string[], uuid: string): Buffer {
  const entries = subs.map((target, at) => {
    const id = 2 ** 40 + at + 1
    const value = {
      ...{ kind: 'sub' as const, target, issuer: undefined, scope: undefined, only: undefined },
      ...{ beforeMs: undefined, hard: true, expiresAtMs: undefined, reason: '', message: '' },
      ...{ id, by: 'ops', atMs: 1, hit: 0 },
    } as const
    return encodeEntry({ op: 'register', key: `r:${id}`, version: 1, uuid, value })
  })
  return Buffer.concat([Buffer.from('respcast-token-log 1\n'), ...entries])
}

describe('after the upstream restarted empty', () => {
  test('the revocations of an old and of a new disk all hold', async () => {
    const fleet = await RealFleet.start()
    const subs = ['a1', 'a2', 'a3', 'a4', 'b1', 'b2', 'b3', 'b4']
    const bans = subs.map((sub) => `TOKEN REVOKE SUB ${sub} HARD PERSIST`)
    const a = await fleet.add('a')
    await a.ask(...bans.slice(0, 4))
    const ids = (await revocationsOf(a)).map(({ id }) => id)
    await a.stop()
    await fleet.restartEmpty()
    const b = await fleet.add('b')
    await b.ask(...bans.slice(4))
    ids.push(...(await revocationsOf(b)).map(({ id }) => id))
    await a.start()
    for (const gateway of [a, b]) {
      await eventually(() => bannedAt(gateway)).toEqual(subs)
      expect(new Set((await revocationsOf(gateway)).map(({ id }) => id))).toEqual(new Set(ids))
      for (const sub of subs) expect(await login(gateway, sub)).toBe(REVOKED)
    }
  })

  test('a gateway that gets the number of an earlier one does not repeat its client ids', async () => {
    const fleet = await RealFleet.start()
    const a = await fleet.add('a')
    const id = await a.ask('CLIENT ID')
    await a.stop()
    await fleet.restartEmpty()
    const b = await fleet.add('b')
    expect((await b.nodes())['b']?.['number']).toBe(1)
    expect(Math.abs(Number(await b.ask('CLIENT ID')) - Number(id))).toBeGreaterThan(10)
  })

  test.each([
    ['wins', 'f'.repeat(16)],
    ['loses', '1'.repeat(16)],
  ])('different records under one id are both kept where the late one %s', async (_, uuid) => {
    const fleet = await RealFleet.start()
    const [a, b] = [await fleet.add('a'), await fleet.add('b')]
    for (const gateway of [a, b]) {
      await gateway.wipe()
      mkdirSync(gateway.dir)
    }
    await fleet.restartEmpty()
    writeFileSync(join(a.dir, 'token.log'), logWithBans(['a1', 'a2'], uuid))
    writeFileSync(join(b.dir, 'token.log'), logWithBans(['b1', 'b2'], '8'.repeat(16)))
    const directives = { 'token-log-file': 'token.log' }
    await b.start({ directives })
    await b.wipe()
    await a.start({ directives })
    await b.start()
    for (const gateway of [a, b]) {
      await eventually(() => bannedAt(gateway)).toEqual(['a1', 'a2', 'b1', 'b2'])
    }
    expect(a.warnings(/id collision/)).toHaveLength(2)
  })

  test.each([
    ['ACL DELUSER', MEMBER, 'ACL DELUSER role:member', null],
    ['ACL DELUSER of a role that it does not know', '', 'ACL DELUSER role:member', null],
    ['ACL SETUSER', MEMBER, 'ACL SETUSER role:member &later', '&news &later'],
    ['ACL LOAD', MEMBER, 'ACL LOAD', '&news'],
  ])('a later %s wins against more edits from before', async (_, acl, command, channels) => {
    const fleet = await RealFleet.start()
    const a = await fleet.add('a', { acl: MEMBER })
    await a.ask('ACL SETUSER role:member &one', 'ACL SETUSER role:member &two')
    await a.stop()
    await fleet.restartEmpty()
    const b = await fleet.add('b', { acl })
    await b.ask(command)
    await a.start()
    for (const gateway of [a, b]) {
      const user = await gateway.ask('ACL GETUSER role:member')
      expect(user && fieldsOf(user)['channels']).toBe(channels)
    }
    expect(a.warnings(/conflict/)).toMatchObject([{ keptShared: ['u:role:member'] }])
  })

  test('the file of a new disk does not undo an acknowledged deletion', async () => {
    const fleet = await RealFleet.start()
    const a = await fleet.add('a', { acl: MEMBER })
    await a.ask('ACL DELUSER role:member')
    await a.stop()
    await fleet.restartEmpty()
    const b = await fleet.add('b', { acl: MEMBER })
    await a.start()
    await eventually(() => b.ask('ACL GETUSER role:member')).toBeNull()
    expect(a.warnings(/conflict/)).toMatchObject([{ keptLocal: ['u:role:member'] }])
  })

  test.each(['fenced', 'restarted'])('a gateway that was %s waits for its peer', async (how) => {
    const fleet = await RealFleet.start()
    const directives = { 'upstream-lease': '3', 'upstream-rejoin-wait': '60' }
    const [a, b] = [await fleet.add('a'), await fleet.add('b', { directives })]
    await eventually(async () => Object.keys(await b.nodes()).length).toBe(2)
    await b.link.stop()
    await eventually(() => b.metric('respcast_fenced')).toBe(1)
    await a.ask('TOKEN REVOKE SUB ann HARD PERSIST')
    await a.link.stop()
    await fleet.restartEmpty()
    await b.link.accept()
    if (how === 'restarted') await b.restart({ isUnready: true })
    const isWaiting = async () => (await b.problems()).some((one) => /waiting for a\b/.test(one))
    await eventually(isWaiting).toBe(true)
    await sleep(1_200)
    expect(await login(b, 'ann')).toEqual(TRY_AGAIN)
    await a.link.accept()
    await b.ready()
    expect(await login(b, 'ann')).toBe(REVOKED)
    expect(b.warnings(/did not return/)).toEqual([])
  })

  test('the wait for a peer is bounded, and its end is logged', async () => {
    const fleet = await RealFleet.start()
    const a = await fleet.add('a')
    const b = await fleet.add('b', { directives: { 'upstream-rejoin-wait': '1' } })
    await b.stop()
    await a.stop()
    await fleet.restartEmpty()
    await b.start()
    expect(b.warnings(/did not return/)).toMatchObject([{ nodes: ['a'] }])
  })
})

test.each(['ACL DELUSER role:new', 'ACL LOAD', 'TOKEN UNREVOKE 1099511627777'])(
  'a gateway that is cut off answers TRYAGAIN to %s of something that it has not seen',
  async (command) => {
    const fleet = await RealFleet.start()
    const [a, b] = [await fleet.add('a'), await fleet.add('b', { acl: '' })]
    await b.link.stop()
    await a.ask('ACL SETUSER role:new &news')
    expect(await b.ask(command)).toEqual(TRY_AGAIN)
  },
)

test('the reply names a gateway that enforces a change but could not store it', async () => {
  const fleet = await RealFleet.start()
  const [a, b] = [await fleet.add('a'), await fleet.add('b')]
  await fleet.add('c')
  const stored = fieldsOf(await a.ask('TOKEN REVOKE SUB bob WAIT ALL 5000'))
  expect(Object.keys(stored)).not.toContain('unstored')
  rmSync(b.dir, { recursive: true })
  expect(fieldsOf(await a.ask('TOKEN REVOKE SUB ann WAIT ALL 5000'))).toMatchObject({
    confirmed: expect.arrayContaining(['b', 'c']),
    unstored: ['b'],
  })
  expect(await login(b, 'ann')).toBe(REVOKED)
  for (const command of ['TOKEN REVOKE SUB eve', 'ACL SETUSER role:x &news']) {
    expect(await a.ask(command)).toMatch(/^-NOREPLICAS .*enforced but not stored by b$/)
  }
})

describe('a new namespace', () => {
  const CREATED = 'respcast_control_namespaces_created_total'

  test('is reported by the gateway that creates it', async () => {
    const fleet = await RealFleet.start()
    const [a, b] = [await fleet.add('a'), await fleet.add('b')]
    expect(a.warnings(/created the namespace/)).toHaveLength(1)
    expect(b.warnings(/created the namespace/)).toEqual([])
    expect([await a.metric(CREATED), await b.metric(CREATED)]).toEqual([1, 0])
  })

  test('is not created under upstream-create-namespace no, but is restored from a disk', async () => {
    const fleet = await RealFleet.start()
    const directives = { 'upstream-create-namespace': 'no' }
    const a = await fleet.add('a')
    await a.ask('TOKEN REVOKE SUB ann HARD PERSIST')
    await a.stop()
    await fleet.restartEmpty()
    const b = await fleet.add('b', { directives, isUnready: true })
    await eventually(async () => (await b.problems()).join()).toMatch(/upstream-create-namespace/)
    expect(await fleet.upstream.ask('DBSIZE')).toBe(0)
    expect(await login(b, 'ann')).toEqual(TRY_AGAIN)
    await a.start({ directives })
    await b.ready()
    expect(await login(b, 'ann')).toBe(REVOKED)
    expect(await a.metric(CREATED)).toBe(0)
  })
})

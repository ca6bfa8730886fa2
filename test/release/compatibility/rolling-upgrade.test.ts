import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { hashPassword } from '../../../server/acl/password.ts'
import { ask, type PlainMap } from '../../support/wire/ask.ts'
import { folderWith } from '../../support/folder.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { ROOT } from '../../support/process.ts'
import { push, type RawClient } from '../../support/wire/resp-client.ts'
import { askNode } from '../../support/topologies/ask-node.ts'
import { historyOf, presenceOf } from '../../compatibility/support/channels.ts'
import { buildServer } from '../../compatibility/support/commits.ts'
import { floorsOf, playFloors } from '../../compatibility/support/floors.ts'
import { releases } from '../../compatibility/support/releases.ts'
import { ADMIN, startProcess, type Server } from '../../compatibility/support/server.ts'
import { mint, outcomeOf, stateOf, type StoredState } from '../../compatibility/support/state.ts'
import { newDirectory, serverForTest } from '../../compatibility/support/test-servers.ts'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'
import { Backend, Member } from './load.ts'

const REVOKED = '-WRONGPASS token revoked'
const WAIT_ALL = ['WAIT', 'ALL', '20000']
const PATIENCE = { timeout: 30_000, interval: 50 }

/** Releases that apply a channel revocation to every token, whatever its BEFORE. */
const IGNORE_CHANNEL_CUTOFF = new Set(['751e8b6'])

const UNDER_LOAD = [
  'history room:* count 100000 age 3600',
  'presence room:*',
  'drain-grace-seconds 0',
  'drain-seconds 0',
]

interface Gateway {
  readonly name: string
  readonly server: Server
}

/** Returns a function that starts a gateway process, by default of the current build. The process ends with the test. */
function gatewaysOf({ port: upstreamPort }: { readonly port: number }) {
  return async (name: string, dir: string, root = ROOT): Promise<Gateway> => {
    const server = await startProcess(root, { dir, name, upstreamPort })
    onTestFinished(() => server.stop())
    return { name, server }
  }
}

/** Logs a token in and subscribes it to a channel. */
async function session({ server }: Gateway, sub: string, channel: string): Promise<RawClient> {
  const client = await server.connect()
  const token = await mint({ claims: { sub, respcast: { roles: ['member'] } } })
  expect(await ask(client, 'AUTH', 'jwt', token)).toBe('OK')
  expect(await ask(client, 'SUBSCRIBE', channel)).toEqual(['subscribe', channel, 1])
  return client
}

/** Runs a change that waits for the other gateway. On a busy machine its confirmation may be late; the change still holds. */
async function change({ server }: Gateway, ...command: readonly string[]): Promise<void> {
  const reply = await server.ask(...command)
  if (typeof reply === 'string') expect(reply).toMatch(/^OK$|^-NOREPLICAS .*not confirmed by/)
}

async function rulesOf({ server }: Gateway, role: string): Promise<string | undefined> {
  const users = (await server.run('ACL', 'LIST')) as readonly string[]
  return users.find((line) => line.startsWith(`user role:${role} `))
}

/** Users, and the fields of revocations that all gateways share. */
async function sharedState({ server }: Gateway): Promise<Omit<StoredState, 'audit'>> {
  const { users, revocations } = await stateOf(server)
  const fields = ['id', 'kind', 'target', 'before', 'hard', 'expires', 'by', 'at', 'reason']
  const pick = (record: PlainMap): PlainMap =>
    Object.fromEntries(fields.map((field) => [field, record[field] ?? null]))
  return { users, revocations: revocations.map(pick) }
}

async function expectMembers(gateways: readonly Gateway[]): Promise<void> {
  const names = gateways.map(({ name }) => name).toSorted()
  for (const { server } of gateways) {
    const serving = async (): Promise<unknown[]> => {
      const nodes = (await server.run('RESPCAST', 'NODES')) as readonly PlainMap[]
      return nodes
        .filter(({ fenced }) => fenced === 0)
        .map(({ name }) => name as string)
        .toSorted()
    }
    await expect.poll(serving, PATIENCE).toEqual(names)
    await expect.poll(() => server.isReady(), PATIENCE).toBe(true)
  }
}

/** Waits until so many gateways could write history. */
async function expectRecorders({ server }: Gateway, count: number): Promise<void> {
  await expect
    .poll(() => server.run('INFO', 'history'), PATIENCE)
    .toContain(`history_recorders:${count}\r`)
}

/** Waits until either of two gateways can take over the recording of history. */
async function expectStandby({ server }: Gateway): Promise<void> {
  const states = async () =>
    ((await server.run('INFO', 'history')) as string).match(/state=(writing|standby)/g)
  await expect.poll(states, PATIENCE).toHaveLength(2)
}

async function expectMessage(from: Gateway, to: Gateway): Promise<void> {
  const subscriber = await session(to, 'reader', 'room:news')
  await from.server.run('PUBLISH', 'room:news', `from ${from.name}`)
  await subscriber.takeExactly(push(2, 'message', 'room:news', `from ${from.name}`))
  subscriber.destroy()
}

async function expectRoleDeletion(from: Gateway, to: Gateway, role: string): Promise<void> {
  const probe = { claims: { sub: '42', respcast: { roles: [role] } }, command: ['SUBSCRIBE', role] }
  await change(to, 'ACL', 'SETUSER', `role:${role}`, 'off', '+subscribe', `&${role}`)
  await expect.poll(() => outcomeOf(from.server, probe), PATIENCE).toBe('allowed')
  await change(from, 'ACL', 'DELUSER', `role:${role}`)
  await expect.poll(() => rulesOf(to, role), PATIENCE).toBeUndefined()
  expect(await outcomeOf(to.server, probe)).toBe('-NOPERM')
}

/** Revokes two subjects at one gateway, and lifts one of them at the other. */
async function expectRevocations(from: Gateway, to: Gateway, tag: string): Promise<void> {
  const [banned, lifted] = [`banned-${tag}`, `lifted-${tag}`]
  for (const sub of [banned, lifted]) {
    const client = await session(to, sub, 'room:news')
    const reply = await from.server.run(
      'TOKEN',
      'REVOKE',
      'SUB',
      sub,
      'HARD',
      'PERSIST',
      ...WAIT_ALL,
    )
    expect(reply).toMatchObject({ sessions: 1, confirmed: [to.name], missing: [], durable: 1 })
    await client.closed
    expect(await outcomeOf(to.server, { claims: { sub } })).toBe(REVOKED)
  }
  const record = (await stateOf(to.server)).revocations.find(({ target }) => target === lifted)
  const reply = await to.server.run(
    'TOKEN',
    'UNREVOKE',
    String(Number(record?.['id'])),
    ...WAIT_ALL,
  )
  expect(reply).toMatchObject({ confirmed: [from.name], missing: [] })
  expect(await outcomeOf(from.server, { claims: { sub: lifted } })).toBe('accepted')
  expect(await outcomeOf(from.server, { claims: { sub: banned } })).toBe(REVOKED)
}

async function expectKill(from: Gateway, to: Gateway, tag: string): Promise<void> {
  const client = await session(to, `killed-${tag}`, 'room:news')
  await change(from, 'CLIENT', 'KILL', 'USER', `jwt:killed-${tag}`)
  await client.closed
}

/** Edits one role at each gateway in turn. Every edit must build on the one before it. */
async function expectAlternatingEdits(a: Gateway, b: Gateway, tag: string): Promise<void> {
  for (const [at, [from, to]] of (
    [
      [a, b],
      [b, a],
      [a, b],
      [b, a],
      [b, a],
      [a, b],
    ] as const
  ).entries()) {
    const before = (await rulesOf(from, 'member'))?.split(' ') ?? []
    await change(from, 'ACL', 'SETUSER', 'role:member', `&${tag}:${at}`)
    const words = async (): Promise<unknown> => (await rulesOf(to, 'member'))?.split(' ').toSorted()
    await expect.poll(words, PATIENCE).toEqual([...before, `&${tag}:${at}`].toSorted())
  }
}

/** Exercises everything that gateways share, in both directions. */
async function expectCooperation(a: Gateway, b: Gateway, phase: string): Promise<void> {
  await expectMembers([a, b])
  for (const [from, to] of [
    [a, b],
    [b, a],
  ] as const) {
    const tag = `${phase}-${from.name}`
    await expectMessage(from, to)
    await expectRoleDeletion(from, to, tag)
    await expectRevocations(from, to, tag)
    await expectKill(from, to, tag)
  }
  await expectAlternatingEdits(a, b, phase)
  expect(await sharedState(a)).toEqual(await sharedState(b))
}

for (const {
  name,
  commit,
  hasHistory,
  hasApi,
  hasRecheckChannel,
  hasPublishIds,
} of releases().filter(({ hasGateways }) => hasGateways)) {
  describe(`an upgrade from ${name}`, () => {
    const oldRoot = folderWith({}, afterAll)
    beforeAll(() => buildServer(commit, oldRoot))

    test.each([
      ['unsigned', false],
      ['signed', true],
    ])(
      'with %s entries serves from both versions, and loses nothing',
      async (_title, signed) => {
        const upstream = await upstreamForTest()
        const start = gatewaysOf(upstream)
        const oldDisk = newDirectory({ signed })
        const old = await start('old', oldDisk, oldRoot)
        const current = await start('current', newDirectory({ signed }))
        await expectCooperation(old, current, 'mixed')

        const beforeFlush = await sharedState(old)
        await askNode(upstream, 'FLUSHALL')
        const stateKey = '{respcast:default}:state'
        await expect
          .poll(() => askNode(upstream, 'HEXISTS', stateKey, `u:${ADMIN[0]}`), PATIENCE)
          .toBe(1)
        await expectMembers([old, current])
        for (const gateway of [old, current])
          expect(await sharedState(gateway)).toEqual(beforeFlush)
        await expectCooperation(current, old, 'flushed')

        const beforeUpgrade = await sharedState(old)
        const { audit } = await stateOf(old.server)
        expect(beforeUpgrade.revocations).toHaveLength(4)
        await old.server.stop()
        const upgraded = await start('upgraded', oldDisk)
        for (const gateway of [upgraded, current]) {
          expect(await sharedState(gateway)).toEqual(beforeUpgrade)
        }
        expect((await stateOf(upgraded.server)).audit).toMatchObject(audit)
        await expectCooperation(upgraded, current, 'upgraded')
      },
      180_000,
    )

    test('records the publishes of a gateway without history, which sees none of its traffic', async () => {
      const upstream = await upstreamForTest()
      const start = (node: string, root?: string): Promise<Gateway> => {
        const dir = newDirectory()
        if (root === undefined)
          appendFileSync(join(dir, 'respcast.conf'), 'history room:* sender yes\n')
        return gatewaysOf(upstream)(node, dir, root)
      }
      // As the oldest gateway, it would be the first choice for a recorder.
      const old = await start('old', oldRoot)
      const everything = await LineConnection.open(
        old.server.port,
        await mint({ claims: { sub: 'all', respcast: { channels: ['*'] } } }),
      )
      everything.raw.command('PSUBSCRIBE', '*')
      await expect.poll(() => everything.pushes('psubscribe'), PATIENCE).toHaveLength(1)
      const plain = await session(old, 'reader', 'room:1')
      const [first, second] = [await start('first'), await start('second')]
      await expectMembers([old, first, second])

      const member = async ({ server }: Gateway, sub: string) =>
        LineConnection.open(
          server.port,
          await mint({ claims: { sub, respcast: { channels: ['room:1'] } } }),
        )
      const follower = await member(second, 'follower')
      await follower.follow('room:1')
      const startPosition = follower.position
      await (await member(old, 'ann')).ask('PUBLISH', 'room:1', 'from old')
      await (await member(first, 'bob')).ask('PUBLISH', 'room:1', 'from new')
      await first.server.stop()
      await askNode(upstream, 'PUBLISH', 'room:1', 'native')
      const payloads = ['from old', 'from new', 'native']

      await expect.poll(() => follower.events, PATIENCE).toEqual(payloads)
      const senders = follower.pushes('xmessage').map((words) => words[4])
      expect(senders).toEqual([undefined, 'jwt:bob', undefined])
      const resumed = await member(await start('third'), 'follower')
      await resumed.follow('room:1', startPosition)
      expect(resumed.events).toEqual(payloads)

      // Anything that history sent to the old gateway would arrive before this message.
      await old.server.run('PUBLISH', 'room:1', 'end')
      const all = [...payloads, 'end']
      for (const payload of all) await plain.takeExactly(push(2, 'message', 'room:1', payload))
      await expect
        .poll(() => everything.pushes('pmessage', 'gap'), PATIENCE)
        .toEqual(all.map((payload) => ['pmessage', '*', 'room:1', payload]))
    }, 180_000)

    test.each(hasRecheckChannel ? [{ expires: true }] : [])(
      'keeps the exact floor of each expired channel',
      async (options) => {
        const upstream = await upstreamForTest()
        const start = gatewaysOf(upstream)
        const old = await start('old', newDirectory(options), oldRoot)
        const floors = await playFloors(old.server, upstream)
        const current = await start('current', newDirectory(options))
        await expectMembers([old, current])
        expect(await floorsOf(current.server, Object.keys(floors))).toEqual(floors)
      },
      180_000,
    )

    test('enforces a channel revocation with BEFORE at both versions', async () => {
      const upstream = await upstreamForTest()
      const start = gatewaysOf(upstream)
      const oldDisk = newDirectory({ signed: false })
      const old = await start('old', oldDisk, oldRoot)
      const current = await start('current', newDirectory({ signed: false }))
      await expectMembers([old, current])
      const member = await session(old, '42', 'room:9')
      const cutoff = Math.floor(Date.now() / 1000)
      const revoke = ['TOKEN', 'REVOKE', 'CHANNEL', 'room:9', 'FOR', 'SUB', '42', 'BEFORE']
      const reply = await current.server.run(...revoke, String(cutoff * 1000), ...WAIT_ALL)
      expect(reply).toMatchObject({ sessions: 1, confirmed: ['old'], missing: [] })
      await member.closed

      /** The outcomes for a token of the cutoff, and for a later one. */
      const outcomesAt = ({ server }: Gateway): Promise<string[]> =>
        Promise.all(
          [cutoff, cutoff + 1].map((iat) =>
            outcomeOf(server, {
              claims: { sub: '42', iat, respcast: { channels: ['room:9'] } },
              command: ['SUBSCRIBE', 'room:9'],
            }),
          ),
        )
      expect(await outcomesAt(current)).toEqual(['-NOPERM', 'allowed'])
      const laterAtOld = IGNORE_CHANNEL_CUTOFF.has(name) ? '-NOPERM' : 'allowed'
      expect(await outcomesAt(old)).toEqual(['-NOPERM', laterAtOld])

      await old.server.stop()
      const upgraded = await start('upgraded', oldDisk)
      await expectMembers([upgraded, current])
      expect(await outcomesAt(upgraded)).toEqual(['-NOPERM', 'allowed'])
    }, 180_000)

    test('a timed ban never lets an older token back in at either version', async () => {
      const upstream = await upstreamForTest()
      const start = gatewaysOf(upstream)
      const [oldDisk, currentDisk] = [newDirectory(), newDirectory()]
      const old = await start('old', oldDisk, oldRoot)
      const current = await start('current', currentDisk)
      await expectMembers([old, current])
      const iat = Math.floor(Date.now() / 1000)
      for (const [sub, seconds] of [
        ['hour', '3600'],
        ['brief', '2'],
      ] as const) {
        const member = await session(old, sub, 'room:news')
        const ban = ['TOKEN', 'REVOKE', 'SUB', `jwt:${sub}`, 'HARD', 'TTL', seconds, ...WAIT_ALL]
        expect(await current.server.run(...ban)).toMatchObject({ sessions: 1, confirmed: ['old'] })
        await member.closed
      }

      /** Tries the older tokens until the brief ban is over, and once after. */
      const expectBans = async ({ server }: Gateway): Promise<void> => {
        const outcome = (sub: string, at = Math.floor(Date.now() / 1000)) =>
          outcomeOf(server, { claims: { sub, iat: at } })
        const rejected = new Set<string>()
        const probe = async (): Promise<string> => {
          const fresh = await outcome('brief')
          rejected
            .add(await outcome('brief', iat))
            .add(await outcome('hour', iat))
            .add(await outcome('hour'))
          return fresh
        }
        await expect.poll(probe, PATIENCE).toBe('accepted')
        expect([...rejected]).toEqual([REVOKED])
      }
      await Promise.all([old, current].map(expectBans))
      await expectBans(await start('joined', newDirectory(), oldRoot))
      await old.server.stop()
      await expectBans(await start('old', oldDisk, oldRoot))
      await current.server.stop()
      if (hasHistory) await expectBans(await start('rolled-back', currentDisk, oldRoot))
    }, 180_000)

    if (!hasHistory) return

    test('loses nothing under load during an upgrade, a rolling restart and a rollback', async ({
      annotate,
    }) => {
      const start = gatewaysOf(await upstreamForTest())
      const slotOf = async (node: string) => {
        const dir = newDirectory({ signed: true })
        appendFileSync(join(dir, 'respcast.conf'), `${UNDER_LOAD.join('\n')}\n`)
        return { dir, gateway: await start(node, dir, oldRoot) }
      }
      const [a, b] = [await slotOf('a'), await slotOf('b')]
      await expectStandby(a.gateway)
      const members = [
        await new Member('ann').connect(a.gateway.server),
        await new Member('bob').connect(b.gateway.server),
      ]
      const backend = new Backend(hasPublishIds)

      /** Restarts both gateways in turn. @returns The backend's errors. */
      const roll = async (phase: string, root: string, waitMs: number): Promise<string[]> => {
        for (const [slot, { gateway: peer }] of [
          [a, b],
          [b, a],
        ] as const) {
          backend.start(peer.server, waitMs)
          await slot.gateway.server.stop()
          for (const member of members) {
            if (member.connection?.raw.isClosed) await member.connect(peer.server)
          }
          slot.gateway = await start(slot.gateway.name, slot.dir, root)
          await expectStandby(slot.gateway)
          const banned = await new Member(`banned-${phase}-${peer.name}`).connect(
            slot.gateway.server,
          )
          await expect.poll(() => members[0]?.sees, PATIENCE).toContain(`jwt:${banned.sub}`)
          await backend.revoke(peer.server, banned.sub, waitMs)
          await banned.connection?.raw.closed
          await backend.stop()
        }
        await backend.repeatAll(b.gateway.server)
        for (const member of members) {
          await expect.poll(() => member.events, PATIENCE).toEqual(backend.published)
          await expect.poll(() => member.sees, PATIENCE).toEqual(['jwt:ann', 'jwt:bob'])
        }
        for (const { gateway } of [a, b]) {
          const targets = async () =>
            (await sharedState(gateway)).revocations
              .map(({ target }) => target as string)
              .toSorted()
          await expect.poll(targets, PATIENCE).toEqual(backend.revoked.toSorted())
        }
        const { published, revoked, errors } = backend
        await annotate(
          `${phase}: ${errors.length} errors; so far ${published.length} messages, ${revoked.length} revocations`,
        )
        return errors.splice(0)
      }

      // A release without tombstones is waited for until its lease ends, and waits for others likewise.
      const onlyUnconfirmed = (errors: string[]) => errors.every((each) => each === 'unconfirmed')
      expect(await roll('upgrade', ROOT, 50)).toSatisfy(onlyUnconfirmed)
      await expectMembers([a.gateway, b.gateway])
      // Long enough for a busy machine, and shorter than the rest of a stopped gateway's lease.
      expect(await roll('restart', ROOT, 5_000)).toEqual([])
      expect(await roll('rollback', oldRoot, 50)).toSatisfy(onlyUnconfirmed)
    }, 180_000)

    test('shares history and presence between both versions, and resumes without a gap', async () => {
      const start = gatewaysOf(await upstreamForTest())
      const logIn = async ({ server }: Gateway, sub: string): Promise<LineConnection> => {
        const respcast = { channels: ['chat:1'], presence: ['chat:1'], info: sub }
        return LineConnection.open(server.port, await mint({ claims: { sub, respcast } }))
      }
      const oldDisk = newDirectory({ hasHistory })
      const old = await start('old', oldDisk, oldRoot)
      await expectRecorders(old, 1)
      const current = await start('current', newDirectory({ hasHistory }))
      await expectMembers([old, current])
      await expectRecorders(current, 2)

      const [ann, bob] = [await logIn(old, 'ann'), await logIn(current, 'bob')]
      await ann.follow('chat:1')
      await bob.follow('chat:1')
      const startPosition = ann.position
      const payloads = ['from old', 'from current']
      await ann.ask('PUBLISH', 'chat:1', 'from old')
      await expect.poll(() => bob.events, PATIENCE).toEqual(['from old'])
      await bob.ask('PUBLISH', 'chat:1', 'from current')
      for (const member of [ann, bob]) {
        await expect.poll(() => member.events, PATIENCE).toEqual(payloads)
        expect(member.pushes('xmessage').map((words) => words[4])).toEqual(['jwt:ann', 'jwt:bob'])
        expect(await member.ask('PRESENCE', 'SET', 'chat:1', 'typing')).toEqual(['OK'])
      }
      const members = { 'jwt:ann': ['"ann"', 'typing'], 'jwt:bob': ['"bob"', 'typing'] }
      for (const member of [ann, bob]) {
        await member.ask('PRESENCE', 'WATCH', 'chat:1')
        await expect.poll(() => member.view('chat:1').members, PATIENCE).toEqual(members)
      }
      const kept = await historyOf(old.server, ['chat:1'])

      await old.server.stop()
      await bob.ask('PUBLISH', 'chat:1', 'meanwhile')
      const upgraded = await start('upgraded', oldDisk)
      const resumed = await logIn(upgraded, 'ann')
      await resumed.follow('chat:1', startPosition)
      for (const member of [resumed, bob]) {
        await expect.poll(() => member.events, PATIENCE).toEqual([...payloads, 'meanwhile'])
      }
      expect(await upgraded.server.run('XRANGE', 'chat:1', '-', '+', 'COUNT', '2')).toEqual(
        kept['chat:1'],
      )
      expect(await presenceOf(upgraded.server, ['chat:1'])).toEqual({ 'chat:1': members })
    }, 180_000)

    // XDEL came in the same release as the backend API.
    test(`${hasApi ? 'accepts' : 'rejects'} XDEL beside the old version, which reads earlier deletions without a gap`, async () => {
      const upstream = await upstreamForTest()
      const start = (node: string, root?: string): Promise<Gateway> => {
        const dir = newDirectory()
        appendFileSync(join(dir, 'respcast.conf'), 'history room:*\n')
        return gatewaysOf(upstream)(node, dir, root)
      }
      const current = await start('current')
      await expectMembers([current])
      const { server } = current
      const from = (await server.run('XPOSITION')) as string
      const at = (number: number): string => from.replace(/\d+$/, `${number}`)
      for (const payload of 'abcd') await server.run('PUBLISH', 'room:1', payload)
      await server.run('XSCAN', '0')
      expect(await server.run('XDEL', 'room:1', at(1), at(4))).toBe(2)

      const old = await start('old', oldRoot)
      await expectMembers([old, current])
      expect(await server.ask('XDEL', 'room:1', at(2))).toEqual(
        hasApi ? 1 : expect.stringMatching(/earlier release: upgrade old$/),
      )
      const token = await mint({ claims: { sub: '42', respcast: { channels: ['room:1'] } } })
      const follower = await LineConnection.open(old.server.port, token)
      await follower.follow('room:1', from)
      expect(follower.events).toEqual(hasApi ? ['c'] : ['b', 'c'])
      expect(await server.run('XTRIM', 'room:2', 'MAXLEN', '0')).toBe(0)
      await old.server.stop()
      expect(await server.run('XDEL', 'room:1', at(2))).toBe(hasApi ? 0 : 1)
    }, 180_000)

    if (!hasApi) return

    test.each([false, true])(
      'without disks keeps all users, and then applies edits (user lines: %s)',
      async (userLines) => {
        const start = gatewaysOf(await upstreamForTest())
        const deploy = (gateway: string, password: string, root = ROOT) => {
          const dir = newDirectory({ userLines })
          appendFileSync(
            join(dir, userLines ? 'respcast.conf' : 'users.acl'),
            `user backend on >${password} +ping\nuser gone on >gone\n`,
          )
          return start(gateway, dir, root)
        }
        const usersAt = ({ server }: Gateway) => server.run('ACL', 'LIST')
        const [a, b] = [await deploy('a', 'one', oldRoot), await deploy('b', 'one', oldRoot)]
        await change(a, 'ACL', 'SETUSER', 'role:member', '&added')
        await change(a, 'ACL', 'SETUSER', 'manual', 'on', '>manual')
        await change(a, 'ACL', 'DELUSER', 'gone')
        const users = (await usersAt(a)) as string[]
        const c = await deploy('c', 'one')
        await a.server.stop()
        await expectMembers([b, c])
        for (const gateway of [b, c]) expect(await usersAt(gateway)).toEqual(users)

        const d = await deploy('d', 'two')
        await expect.poll(() => usersAt(b), PATIENCE).toEqual(await usersAt(d))
        for (const { server } of [b, c, d]) await server.stop()
        // The release also starts on what the upgrade has stored.
        for (const last of [await deploy('e', 'two'), await deploy('f', 'one', oldRoot)]) {
          expect(await usersAt(last)).toEqual(
            users.map((line) => line.replace(hashPassword('one'), hashPassword('two'))),
          )
        }
      },
    )

    test('continues the saved history of a standalone server without a gap', async () => {
      const dir = newDirectory()
      appendFileSync(join(dir, 'respcast.conf'), 'history room:*\nhistory-save yes\n')
      const old = await startProcess(oldRoot, { dir })
      onTestFinished(() => old.stop())
      const from = (await old.run('XPOSITION')) as string
      await old.run('PUBLISH', 'room:1', 'before')
      await old.stop()

      const current = await serverForTest({ dir })
      await current.run('PUBLISH', 'room:1', 'after')
      const token = await mint({ claims: { sub: '42', respcast: { channels: ['room:1'] } } })
      const follower = await LineConnection.open(current.port, token)
      await follower.follow('room:1', from)
      expect(follower.events).toEqual(['before', 'after'])
    })
  })
}

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { upstreamUser } from '../../../server/host/cli/upstream-user.ts'
import { keySlot } from '../../../server/foundation/base/key-slot.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { folderWith } from '../../support/folder.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { ROOT, runHere } from '../../support/process.ts'
import { setInfoRule } from '../../support/programs/programs.ts'
import { eventually } from '../../support/upstream/real-fleet.ts'
import { connectRaw, type RawClient } from '../../support/wire/resp-client.ts'
import { textOf, waitUntil } from '../../support/topologies/ask-node.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { startStableCluster, type Cluster } from '../../support/topologies/cluster.ts'
import { Node } from '../../support/topologies/node.ts'
import { startStableTrio } from '../../support/topologies/sentinel.ts'
import { addedRules, gatewayRules } from '../../support/upstream/upstream-user.ts'
import { variant } from '../../support/variants.ts'

const PAGE = readFileSync(join(ROOT, 'docs/operate/scaling.md'), 'utf8')
const PASSWORD = 'long-and-random'
const RULES = gatewayRules()

/** What the page adds: for advice, and for servers that know CLIENT SETINFO. */
const MORE = ['+config|get', ...setInfoRule()]

const CLUSTER_RULES = [...gatewayRules('--upstream', 'redis+cluster://node:7000'), ...MORE]
const PRESENCE_RULES = addedRules('--presence', 'room:*')

/** A gateway works without these, so it does not name them. */
const IN_PLACE = ['+lset', '+lrem']
const HISTORY_RULES = addedRules('--history', 'room:*').filter((rule) => !IN_PLACE.includes(rule))

/** Moves the keys of a namespace to another master, and leaves the migration of their slot unfinished. @returns That master. */
async function migrateHalfway(cluster: Cluster, namespace: string): Promise<Node> {
  const slot = keySlot(`{respcast:${namespace}}`)
  const from = await cluster.ownerOf(slot)
  const to = (await cluster.masters()).find((master) => master !== from) as Node
  const idOf = async (node: Node): Promise<string> => textOf(await node.ask('CLUSTER', 'MYID'))
  await to.ask('CLUSTER', 'SETSLOT', `${slot}`, 'IMPORTING', await idOf(from))
  await from.ask('CLUSTER', 'SETSLOT', `${slot}`, 'MIGRATING', await idOf(to))
  const keys = (await from.ask(
    'CLUSTER',
    'GETKEYSINSLOT',
    `${slot}`,
    '100',
  )) as readonly RespValue[]
  expect(keys).not.toEqual([])
  await from.ask('MIGRATE', to.host, `${to.port}`, '', '0', '5000', 'KEYS', ...keys.map(textOf))
  return to
}

/** `pubsub` of `pubsub|numsub`; a command without subcommands as it is. */
function containerOf(command: string): string {
  return command.split('|', 1)[0] ?? ''
}

/** The fields of ACL LOG that say what was refused. */
function refusals(reply: RespValue): string[] {
  return (reply as readonly (readonly RespValue[])[]).map((entry) => textOf(entry[7]))
}

async function client(gateway: GatewayProcess): Promise<RawClient> {
  const raw = await connectRaw(gateway.port)
  onTestFinished(() => raw.destroy())
  return raw
}

/** Makes the user on nodes. @returns The directives of a gateway that logs in as it. */
async function userOn(
  nodes: readonly Node[],
  rules: readonly string[],
  prefix = '--upstream',
): Promise<string[]> {
  for (const node of nodes) {
    await node.ask('ACL', 'SETUSER', 'gateways', 'on', `>${PASSWORD}`, ...rules)
  }
  const file = join(folderWith(), 'password')
  writeFileSync(file, `${PASSWORD}\n`, { mode: 0o600 })
  return [`${prefix}-user`, 'gateways', `${prefix}-password-file`, file]
}

/** Subscribes and publishes in every way. */
async function useAll(gateway: GatewayProcess): Promise<void> {
  const subscriber = await client(gateway)
  const publisher = await client(gateway)
  for (const [subscribe, name, count] of [
    ['SUBSCRIBE', 'a', 1],
    ['PSUBSCRIBE', 'b*', 2],
    ['SSUBSCRIBE', 's', 1],
  ] as const) {
    subscriber.command(subscribe, name)
    await subscriber.takeUntil(`:${count}\r\n`)
  }
  for (const [publish, name] of [
    ['PUBLISH', 'a'],
    ['PUBLISH', 'b1'],
    ['SPUBLISH', 's'],
  ] as const) {
    publisher.command(publish, name, 'x')
    await publisher.takeUntil('\r\n')
    await subscriber.takeUntil('$1\r\nx\r\n')
  }
  await publisher.assertReply(['MULTI'], '+OK\r\n')
  await publisher.assertReply(['PUBLISH', 'b1', 'y'], '+QUEUED\r\n')
  publisher.command('EXEC')
  await subscriber.takeUntil('$1\r\ny\r\n')
  for (const [about, name, end] of [
    ['NUMSUB', 'a', ':1\r\n'],
    ['SHARDNUMSUB', 's', ':1\r\n'],
    ['CHANNELS', 'a', ''],
    ['SHARDCHANNELS', 's', ''],
  ] as const) {
    publisher.command('PUBSUB', about, name)
    await publisher.takeUntil(`$1\r\n${name}\r\n${end}`)
  }
  subscriber.destroy()
}

/** Granted for what seldom happens: a retry of a commit whose answer was lost, a link that comes back, and a gateway that leaves. */
const SELDOM = new Set(['xrevrange', 'xrange', 'hdel'])

describe('The ACL user that respcast upstream-user prints', () => {
  test('may do what gateways do, and nothing more', async () => {
    const node = await Node.start()
    onTestFinished(() => node.stop())
    const rules = [...RULES, ...MORE]
    // Names are left at once.
    const directives = [...(await userOn([node], rules)), '--upstream-linger', '0']
    const upstream = `redis://127.0.0.1:${node.port}`
    const gateway = await GatewayProcess.start({ upstream, directives })
    onTestFinished(() => gateway.stop())
    await useAll(gateway)

    const granted = rules.filter((rule) => rule.startsWith('+')).map((rule) => rule.slice(1))
    const own = /^cmdstat_(hello|auth|acl\||ping)/
    await waitUntil('each command that is granted was used', async () => {
      const stats = textOf(await node.ask('INFO', 'commandstats'))
      const used = stats
        .split('\r\n')
        .filter((line) => line.startsWith('cmdstat_') && !own.test(line))
        .map((line) => line.slice('cmdstat_'.length).split(':', 1)[0] ?? '')
      const containers = used.map(containerOf)
      const missing = granted.filter(
        (command) => !used.includes(command) && !containers.includes(command),
      )
      return (
        used.every(
          (command) => granted.includes(command) || granted.includes(containerOf(command)),
        ) && missing.every((command) => SELDOM.has(command))
      )
    })
    expect(refusals(await node.ask('ACL', 'LOG'))).toEqual([])
  })

  test('is accepted as printed, and suffices for a database, history, presence and XDEL', async () => {
    const node = await Node.start()
    onTestFinished(() => node.stop())
    const upstream = `redis://127.0.0.1:${node.port}/2`
    const flags = ['--upstream-user', 'push', '--history', 'room:*', '--presence', 'room:*']
    const { output } = await runHere('/', async () =>
      upstreamUser([...flags, '--upstream', upstream]),
    )
    const words = output.trim().split(' ')
    await node.ask(...words, ...MORE)
    const file = join(folderWith({ password: words[4].slice(1) }), 'password')
    const gateway = await GatewayProcess.start({
      upstream,
      directives: [...flags, '--upstream-password-file', file],
    })
    onTestFinished(() => gateway.stop())
    const follower = await LineConnection.follow(gateway.port, 'room:0')
    for (const text of ['one', 'two']) await node.ask('PUBLISH', 'room:0', text)
    await eventually(() => follower.pushes('xmessage').length).toBe(2)
    expect(await follower.ask('XDEL', 'room:0', follower.position)).toEqual(['1'])
    expect(textOf(await node.ask('INFO', 'commandstats'))).toContain('cmdstat_lset:')
    expect(refusals(await node.ask('ACL', 'LOG'))).toEqual([])
  })

  test('keeps its one password when the command is repeated with the login', async () => {
    const node = await Node.start()
    onTestFinished(() => node.stop())
    const apply = async (...flags) => {
      const { output } = await runHere('/', async () => upstreamUser(flags))
      await node.ask(...output.trim().split(' '))
      return output
    }
    const [password] = /(?<= >)\S+/.exec(await apply())
    const file = ['--upstream-password-file', join(folderWith({ password }), 'password')]
    const repeat = await apply('--upstream-user', 'gateways', ...file, '--history', 'room:*')
    expect(repeat).not.toContain(password)
    const users = (await node.ask('ACL', 'LIST')).map(textOf)
    expect(users.find((line) => line.startsWith('user gateways ')).match(/ #/g)).toHaveLength(1)
    // Without a user, the password is that of `default`.
    expect(await apply(...file)).toMatch(/ on >\S{32} /)
  })

  test('may keep history, and denied commands are named', async () => {
    const node = await Node.start()
    onTestFinished(() => node.stop())
    const base = [...RULES, ...MORE]
    const directives = [
      ...(await userOn([node], base)),
      ...['--history', 'room:*', 'count', '1', 'sender', 'yes', '--history-max-memory', '2048'],
    ]
    const upstream = `redis://127.0.0.1:${node.port}`
    const gateway = await GatewayProcess.start({ upstream, directives, isUnready: true })
    onTestFinished(() => gateway.stop())
    const named = `history needs ${HISTORY_RULES.join(' ')})`
    await eventually(async () => (await gateway.readiness()).body).toContain(named)
    await eventually(() => gateway.log).toContain(named)
    await node.ask('ACL', 'SETUSER', 'gateways', ...HISTORY_RULES)
    await waitUntil('the gateway is ready', async () => (await gateway.readiness()).isReady)

    const follower = await LineConnection.follow(gateway.port, 'room:0')
    const session = await LineConnection.open(gateway.port, await gateway.mint('ann'))
    // Exceeds both the count and the memory limit.
    for (const room of [1, 2, 3, 4, 0, 0]) await session.ask('PUBLISH', `room:${room}`, 'x')
    await eventually(() => follower.pushes('xmessage').map((push) => push[4])).toEqual([
      'jwt:ann',
      'jwt:ann',
    ])
    expect(await session.ask('XRANGE', 'room:4', '-', '+')).toContain('x')
    expect(await follower.ask('XSCAN', '0')).toContain('room:4')
    expect(await follower.ask('XDEL', 'room:0', follower.position)).toEqual(['1'])
    expect(await follower.ask('XTRIM', 'room:4', 'MAXLEN', '0')).toEqual(['1'])

    const stats = textOf(await node.ask('INFO', 'commandstats'))
    const unused = HISTORY_RULES.filter((rule) => !stats.includes(`cmdstat_${rule.slice(1)}:`))
    expect(unused).toEqual([])
    expect(refusals(await node.ask('ACL', 'LOG'))).toEqual([])

    await node.ask('ACL', 'SETUSER', 'gateways', '-rpush')
    await eventually(async () => (await gateway.readiness()).body).toContain('needs +rpush)')
  })

  variant('may track presence, and denied commands are named', async () => {
    const node = await Node.start()
    onTestFinished(() => node.stop())
    const directives = [
      ...(await userOn([node], [...RULES, ...MORE])),
      ...['--presence', 'room:*', '--notify-events', 'members', 'occupancy'],
    ]
    const upstream = `redis://127.0.0.1:${node.port}`
    const gateway = await GatewayProcess.start({ upstream, directives, isUnready: true })
    onTestFinished(() => gateway.stop())
    const readiness = async (): Promise<string> => (await gateway.readiness()).body
    await eventually(readiness).toContain(`presence needs ${PRESENCE_RULES.join(' ')})`)
    const watcher = await LineConnection.open(gateway.port)
    const admin = await client(gateway)
    admin.command('INFO', 'presence')
    expect(await admin.takeBulk()).toMatch(
      /presence_available:0\r\npresence_problem0:.*presence needs/,
    )
    await node.ask('ACL', 'SETUSER', 'gateways', ...PRESENCE_RULES)
    await waitUntil('the gateway is ready', async () => (await gateway.readiness()).isReady)

    // The holder of a dead gateway, which this one has to remove.
    const holders = '{respcast:default:data}:presence:holders'
    await node.ask('ZADD', holders, '1', 'dead')
    const member = await LineConnection.open(gateway.port, await gateway.mint('ann'))
    const members = () => watcher.view('room:1').members
    await watcher.ask('PRESENCE', 'WATCH', 'room:1')
    member.raw.command('SUBSCRIBE', 'room:1')
    await eventually(members).toEqual({ 'jwt:ann': [null, null] })
    expect(await watcher.ask('PRESENCE', 'COUNT', 'room:1')).toEqual(['1'])
    expect(await watcher.ask('PRESENCE', 'SCAN', 'room:1', '0')).toContain('jwt:ann')
    member.raw.command('UNSUBSCRIBE')
    await eventually(members).toEqual({})
    await eventually(() => node.ask('ZCARD', holders)).toBe(1)

    const stats = textOf(await node.ask('INFO', 'commandstats'))
    expect(PRESENCE_RULES.filter((rule) => !stats.includes(`cmdstat_${rule.slice(1)}:`))).toEqual(
      [],
    )
    expect(refusals(await node.ask('ACL', 'LOG'))).toEqual([])

    await node.ask('ACL', 'SETUSER', 'gateways', '-sadd')
    member.raw.command('SUBSCRIBE', 'room:1')
    await eventually(readiness).toMatch(/needs \+sadd\)|'sadd' command/)
  })

  variant('of a cluster may do what gateways do', async () => {
    const cluster = await startStableCluster()
    onTestFinished(() => cluster.stop())
    const directives = await userOn(cluster.nodes, CLUSTER_RULES)
    const gateway = await GatewayProcess.start({ upstream: cluster.url, directives })
    onTestFinished(() => gateway.stop())
    await useAll(gateway)
    for (const node of cluster.nodes) {
      expect(refusals(await node.ask('ACL', 'LOG'))).toEqual([])
    }
  })

  variant(
    'of a cluster works during an unfinished slot migration, and denied commands are named',
    async () => {
      const cluster = await startStableCluster()
      onTestFinished(() => cluster.stop())
      const directives = [
        ...(await userOn(cluster.nodes, CLUSTER_RULES)),
        '--upstream-namespace',
        'moving',
      ]
      const gateway = await GatewayProcess.start({ upstream: cluster.url, directives })
      onTestFinished(() => gateway.stop())
      const admin = await client(gateway)
      await admin.assertReply(['ACL', 'SETUSER', 'role:before', '&a'], '+OK\r\n')
      const target = await migrateHalfway(cluster, 'moving')

      // The importing node has no subscribers yet, so the change may arrive after the wait for confirmations.
      admin.command('ACL', 'SETUSER', 'role:during', '&a')
      expect(await admin.takeLine()).toMatch(
        /^\+OK|^-NOREPLICAS committed (and|but not yet) applied/,
      )
      await waitUntil('the role is applied', async () => {
        admin.command('ACL', 'DRYRUN', 'role:during', 'AUTH', 'x')
        return (await admin.takeLine()) === '+OK'
      })
      await waitUntil('the lease was renewed at the importing node', async () => {
        const stats = textOf(await target.ask('INFO', 'commandstats'))
        return Number(/cmdstat_evalsha:calls=(\d+)/.exec(stats)?.[1]) >= 6
      })
      admin.command('INFO', 'control')
      expect(await admin.takeBulk()).toContain('control_fences:0\r\n')
      await useAll(gateway)
      expect((await gateway.readiness()).isReady).toBe(true)
      for (const node of cluster.nodes) expect(refusals(await node.ask('ACL', 'LOG'))).toEqual([])

      for (const [command, nodes] of [
        ['asking', [target]],
        ['cluster|info', cluster.nodes],
        ['cluster|slots', cluster.nodes],
      ] as const) {
        for (const node of nodes) await node.ask('ACL', 'SETUSER', 'gateways', `-${command}`)
        await waitUntil(`the log and /readyz name ${command}`, async () => {
          const { body } = await gateway.readiness()
          return [body, gateway.log].every((text) => text.includes(`'${command}' command`))
        })
        for (const node of nodes) await node.ask('ACL', 'SETUSER', 'gateways', `+${command}`)
        await waitUntil('the gateway is ready', async () => (await gateway.readiness()).isReady)
      }
    },
  )

  test('of sentinels may ask for the master, and hear of another', async () => {
    const trio = await startStableTrio()
    onTestFinished(() => trio.stop())
    const [, words = '', channel = ''] =
      /needs `(\+info \+subscribe [^`]*)` and the channel\s+`([^`]+)`/.exec(PAGE) ?? []
    const rules = ['resetchannels', channel, '-@all', ...words.split(' '), ...setInfoRule()]
    const directives = [
      ...(await userOn(trio.nodes, [...RULES, ...MORE])),
      ...(await userOn(trio.sentinels, rules, '--upstream-sentinel')),
    ]
    const gateway = await GatewayProcess.start({ upstream: trio.url, directives })
    onTestFinished(() => gateway.stop())
    await useAll(gateway)
    for (const node of [...trio.nodes, ...trio.sentinels]) {
      expect(refusals(await node.ask('ACL', 'LOG'))).toEqual([])
    }
    expect(gateway.log).not.toMatch(/reject(s|ed)|denied|NOPERM/)
  })
})

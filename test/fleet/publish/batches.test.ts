/** Publishes with ids that a gateway sends to its upstream together. */
import { expect, onTestFinished, test } from 'vitest'
import { invokeInProcess } from '../../../server/net/api/in-process.ts'
import { NOT_PUBLISHED, UNKNOWN, type PublishAnswer } from '../../../server/fleet/broker/answer.ts'
import { PUBLISH_DENIED } from '../../../server/fleet/broker/broker.ts'
import {
  digestOf,
  idLimitsOf,
  KEY_REUSED,
  type Once,
} from '../../../server/fleet/broker/once/once.ts'
import { payloadOf } from '../../../server/core/delivery/segment.ts'
import { keySlot } from '../../../server/foundation/base/key-slot.ts'
import { gatewayOn } from '../../support/upstream/gateway-on.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually } from '../../support/upstream/real-fleet.ts'
import type { TestGateway } from '../../support/server.ts'
import type { Directives } from '../../support/core/settings.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
import { startStableCluster } from '../../support/topologies/cluster.ts'
import type { Node } from '../../support/topologies/node.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'

const IDS = '{respcast:default:data}:ids'
const HISTORY = { history: 'room:* count 1000 sender yes' }

/** Without an id, it is a plain PUBLISH. The payload is the id by default. */
type Sent = Partial<Once & { channel: string; payload: string; sender: string }>

/** Calls the broker, because a socket or the scheduler may spread a pipeline over several event-loop iterations. */
function send({ core }: TestGateway, messages: readonly Sent[]) {
  const one = ({ id, channel = 'room:1', payload = id ?? '', sender, ...rest }: Sent) =>
    new Promise<PublishAnswer>((done) => {
      const message = {
        space: 'channel',
        key: channel,
        payload: payloadOf(Buffer.from(payload)),
        sender,
      } as const
      const once = {
        ...{ user: 'ann', digest: digestOf([channel, payload]), index: 0, instead: undefined },
        ...{ limits: idLimitsOf(core.config), nowMs: 0, isRepeat: false, evicted: 0, ...rest },
      }
      const answer = id
        ? core.broker.publishOnce(message, { ...once, id }, done)
        : core.broker.publish(message, done)
      if (answer !== undefined) done(answer)
    })
  return Promise.all(messages.map(one))
}

const numbered = (length: number, prefix = ''): Sent[] =>
  Array.from({ length }, (_, at) => ({ id: prefix + at }))

/** @returns A function that reads the payloads of `room:1` so far. */
async function listen({ port }: { readonly port: number }) {
  const native = await LineConnection.open(port)
  native.raw.command('SUBSCRIBE', 'room:1')
  await native.ask('PING')
  return async () => {
    await native.ask('PING')
    return native.pushes('message').map(([, , payload]) => payload)
  }
}

async function bed(directives: Directives = {}) {
  const upstream = await startStandalone()
  onTestFinished(() => upstream.stop())
  const { node } = upstream
  const gateway = await gatewayOn(upstream, directives)
  /** For each script call that the messages cause, the commands that it runs. */
  const scriptsOf = async (messages: readonly Sent[]) => {
    const monitor = await LineConnection.open(node.port)
    await monitor.ask('MONITOR')
    for (const answer of await send(gateway, messages)) expect(answer).toBeTypeOf('number')
    await node.ask('ECHO', 'end')
    let text = ''
    await eventually(() => (text += monitor.raw.takeAll())).toContain('"ECHO" "end"')
    return text
      .split(/\d] "EVAL/)
      .filter((call) => call.includes(IDS) && call.includes('lua] "PUBLISH"'))
      .map((call) => Array.from(call.matchAll(/lua] "(\w+)"/g), ([, name]) => name))
  }
  const sizesOf = async (messages: readonly Sent[]) =>
    (await scriptsOf(messages)).map((names) => names.filter((name) => name === 'PUBLISH').length)
  return { node, gateway, scriptsOf, sizesOf, delivered: await listen(node) }
}

test.each([
  ['without history', {}],
  ['with history', HISTORY],
])('a batch is one script with a few commands beside its publishes, %s', async (_, directives) => {
  const { scriptsOf } = await bed({ ...directives, 'publish-max-ids': '128' })
  const start = ['TIME', 'HMGET', ...Array<string>(128).fill('PUBLISH'), 'HSET']
  expect(await scriptsOf(numbered(128, 'empty'))).toEqual([[...start, 'HSET', 'HGET', 'HSET']])
  expect(await scriptsOf(numbered(128, 'full'))).toEqual([
    [...start, 'HGET', 'HMGET', 'HDEL', 'HSET'],
  ])
})

test.each([
  ['many users', 50, ['0', '0', 'SKIPPED', 'SKIPPED']],
  ['one backend', 1, ['0', '0', '0', '0']],
])('a pipeline is as deep as a store that is filled by %s allows', async (_, users, codes) => {
  const { gateway } = await bed({ 'publish-max-ids': '200' })
  await send(
    gateway,
    numbered(200).map((sent, at) => ({ ...sent, user: `${at % users}` })),
  )
  const page = await LineConnection.open(gateway.port)
  const replies = []
  for (const at of codes.keys())
    replies.push(
      await page.ask('XPUBLISH', `${at}`, ...(at ? ['AFTER', `${at - 1}`] : []), 'a', ''),
    )
  expect(replies.map((reply) => /\w+/.exec(reply)[0])).toEqual(codes)
})

test('a script has a bounded number of messages and bytes', async () => {
  const { sizesOf, delivered } = await bed()
  expect(await sizesOf(numbered(300))).toEqual([128, 128, 44])
  const payloads = [60_000, 60_000, 60_000, 200_000, 1].map((bytes, at) => `${at}`.repeat(bytes))
  expect(await sizesOf(payloads.map((payload, at) => ({ id: `large ${at}`, payload })))).toEqual([
    2, 1, 1, 1,
  ])
  expect(await delivered()).toEqual([...numbered(300).map(({ id }) => id), ...payloads])
})

test('another command, user or limit ends a batch, which keeps the order and the senders', async () => {
  const { gateway, sizesOf, delivered } = await bed(HISTORY)
  const messages: Sent[] = [
    { id: 'a' },
    { id: 'b', sender: 'ann' },
    { id: 'c', sender: 'ann' },
    { payload: 'plain' },
    { id: 'd' },
    { payload: 'transaction', sender: 'bob' },
    { id: 'e' },
    { id: 'e', user: 'bob' },
    { id: 'f', user: 'bob', limits: idLimitsOf(gateway.core.config, true) },
  ]
  const payloads = messages.map(({ id, payload = id }) => payload)
  expect(await sizesOf(messages)).toEqual([3, 1, 1, 1, 1])
  expect(await delivered()).toEqual(payloads)
  const follower = await LineConnection.follow(gateway.port, 'room:1', '0')
  await eventually(() => follower.events).toEqual(payloads)
  expect(
    follower.pushes('xmessage').map((push) => ['ann', 'bob'].find((name) => name === push[4])),
  ).toEqual(messages.map(({ sender }) => sender))
})

test('each message of a batch has its own outcome, and a failed one uses up no id', async () => {
  const { node, gateway, delivered } = await bed()
  await node.ask('ACL', 'SETUSER', 'default', 'resetchannels', '&{respcast:*', '&__*', '&room:*')
  const rows: [Sent, PublishAnswer][] = [
    [{ id: 'a' }, 1],
    [{ id: 'a' }, 1],
    [{ id: 'a', payload: 'other' }, KEY_REUSED],
    [{ id: 'a', instead: NOT_PUBLISHED }, 1],
    [{ id: 'denied', channel: 'secret' }, PUBLISH_DENIED],
    [{ id: 'dropped', instead: 0 }, 0],
    [{ id: 'failed', instead: NOT_PUBLISHED }, NOT_PUBLISHED],
    [{ id: 'b' }, 1],
  ]
  expect(
    await send(
      gateway,
      rows.map(([sent]) => sent),
    ),
  ).toEqual(rows.map(([, answer]) => answer))
  const again = ['b', 'denied', 'dropped', 'failed', 'a'].map((id) => ({ id }))
  expect(await send(gateway, again)).toEqual([1, 1, 0, 1, 1])
  expect(await delivered()).toEqual(['a', 'b', 'denied', 'failed'])
})

test('a rejected note fails only its own message', async () => {
  const { node, gateway, delivered } = await bed(HISTORY)
  await node.ask('ACL', 'SETUSER', 'default', '-spublish')
  const answers = await send(gateway, [{ id: 'a' }, { id: 'b', sender: 'ann' }, { id: 'c' }])
  expect(answers.map((answer) => typeof answer)).toEqual(['number', 'string', 'number'])
  expect(await delivered()).toEqual(['a', 'c'])
  expect(textOf(await node.ask('HGET', IDS, 'total'))).toBe('2')
})

test('a batch is not published if the upstream has lost the script', async () => {
  const { node, gateway, delivered } = await bed()
  await send(gateway, numbered(1))
  await node.ask('SCRIPT', 'FLUSH')
  expect(await send(gateway, numbered(2, 'a'))).toEqual([NOT_PUBLISHED, NOT_PUBLISHED])
  expect(await send(gateway, numbered(2, 'a'))).toEqual([1, 1])
  expect(await delivered()).toEqual(['0', 'a0', 'a1'])
})

test('the start of a request does not fail for a lost script, since its rest might not', async () => {
  const { node, gateway, delivered } = await bed()
  await send(gateway, numbered(1))
  await node.ask('SCRIPT', 'FLUSH')
  const messages = ['a', 'b'].map((id) => ({ id, channel: 'room:1', payload: id.repeat(100_000) }))
  await invokeInProcess(gateway.core)('publish', { messages }, {})
  expect((await delivered()).map((payload) => payload[0])).toEqual(['0', 'a', 'b'])
})

test('a batch whose reply is lost is recognized within another batch', async () => {
  const { node, gateway: b, delivered } = await bed()
  const link = await TcpProxy.start(node.port)
  onTestFinished(() => link.stop())
  const a = await gatewayOn({ url: `redis://127.0.0.1:${link.port}` })
  link.hold('down')
  const answers = send(a, numbered(2))
  await eventually(delivered).toHaveLength(2)
  link.cutAll()
  link.release()
  expect(await answers).toEqual([UNKNOWN, UNKNOWN])
  expect(a.core.brokerStatus.figures?.inFlightBytes).toBe(0)
  expect(await send(b, numbered(3).toReversed())).toEqual([1, 1, 1])
  expect(await delivered()).toEqual(['0', '1', '2'])
})

test('batches follow the ids to another node of a Cluster', async () => {
  const cluster = await startStableCluster()
  onTestFinished(() => cluster.stop())
  const gateway = await gatewayOn(cluster)
  const from = await cluster.ownerOf(keySlot(IDS))
  const to = (await cluster.masters()).find((node) => node !== from) as Node
  const delivered = await listen(from)
  expect(await send(gateway, numbered(2))).toEqual([1, 1])
  await cluster.moveSlot(keySlot(IDS), to)
  // A count covers the subscribers of one node.
  await eventually(() => send(gateway, numbered(4))).toEqual([1, 1, 0, 0])
  await eventually(delivered).toEqual(['0', '1', '2', '3'])
})

import { expect, test } from 'vitest'
import { HistoryCache } from '../../../server/history/upstream/cache.ts'
import { historyNames } from '../../../server/history/upstream/names.ts'
import { Policy } from '../../../server/history/upstream/policy.ts'
import { Writer } from '../../../server/history/upstream/writer.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { countOperations } from '../../support/core/count-operations.ts'
import { HistoryBed } from '../../support/core/history-bed.ts'
import type { Directives } from '../../support/core/settings.ts'
import { command, type TestClient } from '../../support/core/test-core.ts'
import { tokenFor } from '../../support/token/tokens.ts'

const USUAL = 40

/** A standalone server with history and presence, to be filled to a size. */
class Scene extends HistoryBed {
  readonly size: number
  readonly client: TestClient

  constructor(size: number, directives: Directives = {}) {
    super({
      history: [
        ['room:*', 'count', '100000', 'bytes', '16mb', 'age', '60'],
        ['ticker:*', 'conflate', '100'],
      ],
      presence: [['room:*']],
      'presence-max-list': '10000',
      ...directives,
    })
    this.size = size
    this.client = this.core.connect({ protocol: 3 })
  }

  /** Calls `act` once for each unit of the size. */
  each(act: (index: number) => unknown): void {
    for (let index = 0; index < this.size; index++) act(index)
  }

  /** Sends a command, its words separated by spaces, and fails if it is rejected. */
  send(line: string, client = this.client): string {
    const output = client.send(...line.split(' '))
    if (output.startsWith('-')) throw new Error(`${line}: ${output}`)
    return output
  }

  advance(ms: number): void {
    this.core.clock.advance(ms)
    this.core.turn.end()
  }

  messages(): void {
    this.each(() => this.publish('room:0', 'x'))
  }

  channels(): void {
    this.each((index) => this.publish(`room:${index}`, 'x'))
  }

  /** One connection follows all channels. */
  followed(kind = 'room', options = ''): void {
    this.each((index) => this.send(`XSUBSCRIBE ${options}STREAMS ${kind}:${index} $`))
  }

  /** Each of many connections sends the command. */
  clients(line: (index: number) => string): void {
    this.each((index) => this.send(line(index), this.core.connect({ protocol: 3 })))
  }

  /** Every ticker holds a message back for another connection. */
  heldTickers(): void {
    const other = this.core.connect({ protocol: 3 })
    this.each((index) => {
      this.send(`XSUBSCRIBE LATEST STREAMS ticker:${index} $`, other)
      for (const payload of 'ab') this.publish(`ticker:${index}`, payload)
    })
  }

  async session(sub: string): Promise<TestClient> {
    const token = tokenFor({ channels: ['*'], presence: ['*'] }, { sub })
    const session = this.core.connect({ transport: 'websocket', token })
    await session.settled()
    return session
  }

  async members(room = (_index: number) => 'room:0'): Promise<TestClient[]> {
    const subs = Array.from({ length: this.size }, (_, index) => `${index}`)
    const sessions = await Promise.all(subs.map((sub) => this.session(sub)))
    for (const [index, one] of sessions.entries()) this.send(`SUBSCRIBE ${room(index)}`, one)
    return sessions
  }

  /** Members in their grace period, each in a room of its own. */
  async graces(): Promise<void> {
    for (const { client } of await this.members((index) => `room:${index}`)) client.peerClosed()
    this.advance(0)
  }
}

type Job = () => unknown

interface Row {
  readonly name: string
  /** `linear`: the job itself grows with the size. */
  readonly growth: 'constant' | 'linear'
  readonly directives?: (size: number) => Directives
  /** Fills the scene. @returns The job to count. */
  readonly prepare: (scene: Scene) => Job | Promise<Job>
}

type Fill = (scene: Scene) => unknown

const FILLS = {
  'kept messages': (scene) => scene.messages(),
  channels: (scene) => scene.channels(),
  'followed channels': (scene) => scene.followed(),
  followers: (scene) => scene.clients(() => 'XSUBSCRIBE STREAMS room:0 $'),
  'followers of other channels': (scene) =>
    scene.clients((index) => `XSUBSCRIBE STREAMS room:other${index} $`),
  'held messages': (scene) => scene.heldTickers(),
  members: (scene) => scene.members(),
  rooms: (scene) => scene.members((index) => `room:${index}`),
  watchers: (scene) => scene.clients(() => 'PRESENCE WATCH room:0'),
  'count watchers': (scene) => scene.clients(() => 'PRESENCE WATCH room:0 COUNT'),
  'watched rooms': (scene) => scene.each((index) => scene.send(`PRESENCE WATCH room:${index}`)),
  'grace periods': (scene) => scene.graces(),
} satisfies Record<string, Fill>

/** One row for each dimension, of a job that must not grow with it. */
function constant(
  job: string,
  dimensions: readonly (keyof typeof FILLS)[],
  prepare: Row['prepare'],
): Row[] {
  return dimensions.map((dimension) => ({
    name: `${job}, by ${dimension}`,
    growth: 'constant',
    prepare: async (scene) => {
      await FILLS[dimension](scene)
      return prepare(scene)
    },
  }))
}

function linear(name: string, prepare: Row['prepare']): Row {
  return { name, growth: 'linear', prepare }
}

/** In a line, `@middle` and `@end` are positions, and `@cursor` is a scan's cursor near the end. */
function commands(...lines: string[]): Row['prepare'] {
  return (scene) => () => {
    for (const line of lines) {
      scene.send(
        line
          .replace('@middle', scene.at(scene.size / 2))
          .replace('@end', scene.at(scene.size - 10))
          .replace('@cursor', `${scene.size - 10}`),
      )
    }
  }
}

/** A job of one more member of `room:0`. */
function asMember(act: (scene: Scene, member: TestClient) => unknown): Row['prepare'] {
  return async (scene) => {
    const member = await scene.session('other')
    scene.send('SUBSCRIBE room:0', member)
    scene.advance(1_000)
    return () => act(scene, member)
  }
}

function revoking(order: string): Row['prepare'] {
  return (scene) => () => {
    scene.publisher.write(command('TOKEN', 'REVOKE', ...order.split(' '), 'PERSIST'))
    scene.advance(500)
    expect(scene.core.tokens.revocations.size).toBe(1)
  }
}

/** A gateway's link whose calls the test answers, oldest first. */
function manualLink() {
  const calls: ((reply: RespValue) => void)[] = []
  const run = (_script: unknown, _args: unknown, done: (reply: RespValue) => void): void =>
    void calls.push(done)
  return { calls, link: { run, subscribe() {}, unsubscribe() {} } }
}

/** A recorder writes a backlog of `size` half batches. */
function backlog(scene: Scene): Job {
  const { clock, turn } = scene.core
  const { calls, link } = manualLink()
  const hooks = { limits: () => [], written() {}, ended() {}, hole() {} }
  const parts = { ...hooks, clock, link, atEndOfTurn: turn.atEndOfTurn }
  const writer = new Writer(parts, { epoch: 1, number: 0 }, true)
  for (let left = 64 * scene.size; left > 0; left--) {
    writer.add({ channel: 'room:0', rule: 0, body: '0 x', atMs: 0 })
  }
  turn.end()
  return () => {
    for (let head = 128; head <= 64 * scene.size; head += 128) {
      calls.shift()?.([1, head, 128])
      scene.advance(1)
    }
    expect(writer.queuedBytes).toBe(0)
  }
}

/** A gateway's head moves while `size` commands wait for the upstream. */
function waitingCommands(scene: Scene): Job {
  const { clock, config, registry, scheduler } = scene.core
  const policy = Policy.of(config)
  const parts = { clock, config, registry, scheduler, names: historyNames('default') }
  const cache = new HistoryCache({ ...parts, link: manualLink().link, policy: () => policy })
  const upTo = { epoch: 1, number: 0 }
  cache.setOpen(true)
  cache.see(upTo)
  scene.each((index) => cache.want({ channels: [`room:${index}`], upTo }, () => {}))
  scene.advance(0)
  return () => {
    cache.see({ epoch: 1, number: 1 })
    scene.core.turn.end()
  }
}

const HISTORY = ['kept messages', 'channels', 'followers', 'followed channels'] as const
const PRESENCE = ['members', 'rooms', 'watchers', 'grace periods'] as const

const ROWS: readonly Row[] = [
  ...constant('XSUBSCRIBE', [...HISTORY, 'held messages'], commands('XSUBSCRIBE STREAMS room:0 $')),
  ...constant(
    'XSUBSCRIBE to another channel',
    ['followed channels'],
    commands('XSUBSCRIBE STREAMS room:new $'),
  ),
  ...constant('resuming', ['kept messages'], commands('XSUBSCRIBE STREAMS room:0 @end')),
  ...constant('the last ten', ['kept messages'], commands('XSUBSCRIBE COUNT 10 STREAMS room:0 +')),
  ...constant('LATEST', ['kept messages'], commands('XSUBSCRIBE LATEST STREAMS room:0 0')),
  ...constant('XUNSUBSCRIBE', ['followers', 'followed channels'], (scene) => {
    scene.send('XSUBSCRIBE STREAMS room:0 $')
    return () => scene.send('XUNSUBSCRIBE room:0')
  }),
  ...constant('a checkpoint', ['followed channels'], (scene) => {
    scene.publish('room:0', 'x')
    return () => scene.send('PING')
  }),
  ...constant('XRANGE', HISTORY, commands('XRANGE room:0 - + COUNT 1')),
  ...constant(
    'XRANGE from a cursor',
    ['kept messages'],
    commands('XRANGE room:0 @middle + COUNT 9'),
  ),
  ...constant('XREVRANGE', HISTORY, commands('XREVRANGE room:0 + - COUNT 1')),
  ...constant(
    'XREVRANGE from a cursor',
    ['kept messages'],
    commands('XREVRANGE room:0 @middle - COUNT 9'),
  ),
  ...constant('XTRIM', ['channels', 'followers'], commands('XTRIM room:0 MAXLEN 0')),
  ...constant('XDEL', ['channels', 'followers'], commands('XDEL room:0 1-1')),
  ...constant('XSCAN', ['channels'], commands('XSCAN 0 COUNT 10')),
  ...constant('XPOSITION', HISTORY, commands('XPOSITION')),
  ...constant(
    'PUBLISH',
    ['kept messages', 'channels', 'followed channels', 'followers of other channels'],
    commands('PUBLISH room:0 x'),
  ),
  ...constant('a conflated PUBLISH', ['held messages'], commands('PUBLISH ticker:0 x')),
  // A watched room is copied only up to presence-max-list.
  ...constant('PRESENCE WATCH COUNT', PRESENCE, commands('PRESENCE WATCH room:0 COUNT')).map(
    (row) => ({ ...row, directives: () => ({ 'presence-max-list': '10' }) }),
  ),
  ...constant('PRESENCE WATCH', ['watchers', 'watched rooms'], commands('PRESENCE WATCH room:0')),
  ...constant('PRESENCE UNWATCH', ['members', 'watchers', 'watched rooms'], (scene) => {
    scene.send('PRESENCE WATCH room:0')
    return () => scene.send('PRESENCE UNWATCH room:0')
  }),
  ...constant('PRESENCE COUNT', PRESENCE, commands('PRESENCE COUNT room:0')),
  ...constant('PRESENCE SCAN', PRESENCE, commands('PRESENCE SCAN room:0 0 COUNT 5')),
  ...constant('PRESENCE SCAN from a cursor', ['members'], commands('PRESENCE SCAN room:0 @cursor')),
  ...constant(
    'PRESENCE SET',
    ['members', 'rooms', 'count watchers', 'watched rooms'],
    asMember((scene, member) => {
      scene.send('PRESENCE SET room:0 typing', member)
      scene.advance(100)
    }),
  ),
  ...constant(
    'leaving and joining',
    PRESENCE,
    asMember((scene, member) => {
      for (const word of ['UNSUBSCRIBE', 'SUBSCRIBE']) scene.send(`${word} room:0`, member)
    }),
  ),
  ...constant(
    'closing a connection',
    [...PRESENCE, 'followers'],
    asMember((_scene, member) => member.client.peerClosed()),
  ),
  ...constant('revoking a user', ['members', 'grace periods'], revoking('SUB 1')),
  ...constant('revoking a room', ['rooms', 'grace periods'], revoking('CHANNEL room:1')),
  ...constant(
    "revoking a user's rooms",
    ['members', 'grace periods'],
    revoking('CHANNEL room:* FOR SUB 1'),
  ),
  ...constant('idling', [...HISTORY, ...PRESENCE], (scene) => () => scene.advance(3_000)),
  {
    name: 'an eviction, by channels',
    growth: 'constant',
    directives: (size) => ({ 'history-max-memory': `${size * 600}` }),
    prepare: (scene) => {
      scene.channels()
      return () => scene.publish('room:new', 'x')
    },
  },
  {
    name: 'a message at a gateway, by waiting commands',
    growth: 'constant',
    prepare: waitingCommands,
  },
  linear("a recorder's writes, by backlog", backlog),
  linear('one XSUBSCRIBE for each channel', (scene) => () => scene.followed()),
  linear('one XSUBSCRIBE for each conflated channel, while messages arrive', (scene) => {
    scene.heldTickers()
    return () =>
      scene.each((index) => {
        scene.send(`XSUBSCRIBE LATEST STREAMS ticker:${index} +`)
        scene.publish(`ticker:${index}`, 'c')
      })
  }),
  linear('XUNSUBSCRIBE of all channels', (scene) => {
    scene.followed()
    return () => scene.send('XUNSUBSCRIBE')
  }),
  linear('XTRIM, by kept messages', (scene) => {
    scene.messages()
    return () => scene.send('XTRIM room:0 MAXLEN 0')
  }),
  linear('PUBLISH, by followers', (scene) => {
    FILLS.followers(scene)
    return () => scene.publish('room:0', 'x')
  }),
  linear('a replay, by kept messages', (scene) => {
    scene.messages()
    return () => scene.send('XSUBSCRIBE STREAMS room:0 0')
  }),
  linear('a replay of many steps, by channels', (scene) => {
    scene.followed()
    const { sink } = scene.client
    sink.blocks = true
    const payload = 'x'.repeat(8_000)
    for (let round = 0; round < 2; round++) scene.each((at) => scene.publish(`room:${at}`, payload))
    return () => {
      sink.blocks = false
      sink.writer?.onWritable()
      scene.advance(0)
      expect(scene.core.followers.counters).toMatchObject({ behind: 0, gaps: 0 })
    }
  }),
  linear('closing a connection, by its channels', async (scene) => {
    const member = await scene.session('other')
    scene.each((index) => scene.send(`XSUBSCRIBE STREAMS room:${index} $`, member))
    return () => member.client.peerClosed()
  }),
  linear('revoking a channel, by its members', async (scene) => {
    await scene.members()
    return revoking('CHANNEL room:0')(scene)
  }),
  ...(['kept messages', 'channels', 'grace periods'] as const).map((dimension) =>
    linear(`expiry, by ${dimension}`, async (scene) => {
      await FILLS[dimension](scene)
      return () => scene.advance(61_000)
    }),
  ),
  linear('a snapshot, by members', async (scene) => {
    await scene.members()
    return () => scene.send('PRESENCE WATCH room:0')
  }),
  linear('a change, by watchers', (scene) => {
    FILLS.watchers(scene)
    return asMember((_scene, member) => {
      scene.send('PRESENCE SET room:0 typing', member)
      scene.advance(100)
    })(scene)
  }),
  linear('a whole scan, by members', async (scene) => {
    await scene.members()
    return () => {
      let cursor = '0'
      do cursor = scene.send(`PRESENCE SCAN room:0 ${cursor} COUNT 5`).split('\r\n')[2] ?? '0'
      while (cursor !== '0')
    }
  }),
]

/** Room for a logarithm, and for the few steps by which small counts vary. */
const SLACK = { factor: 1.6, operations: 80 }

test.each(ROWS)('$name: $growth', async ({ growth, directives, prepare }) => {
  const count = async (size: number): Promise<number> =>
    countOperations(await prepare(new Scene(size, directives?.(size))))
  const [usual, large] = [await count(USUAL), await count(10 * USUAL)]
  const expected = growth === 'linear' ? 10 * usual : usual
  expect(large).toBeLessThanOrEqual(expected * SLACK.factor + SLACK.operations)
})

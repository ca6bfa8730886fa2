import {
  cpSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import {
  comparePositions,
  formatPosition,
  parsePosition,
} from '../../../../shared/protocol/position.ts'
import { folderWith } from '../../../support/folder.ts'
import { LineClient } from '../../../support/core/history-bed.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import type { Directives } from '../../../support/core/settings.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { payloadOf } from '../../../../server/core/delivery/segment.ts'

const FILE = 'history.snapshot'

/** Starts a server in a directory, at so many seconds on a common clock. */
async function start(dir: string, seconds: number, directives: Directives = {}) {
  const { log, lines } = recordedLog()
  const core = new TestCore(
    { dir, 'history-save': 'yes', history: [['room:*']], ...directives },
    log,
  )
  core.clock.stepWall(seconds * 1000)
  await core.start()
  onTestFinished(() => core.stop())
  const send = (...args: string[]) =>
    new LineClient(core.connect({ protocol: 3 }), -1).send(...args)
  const head = () => formatPosition(core.history.head)
  const payloadsOf = (line: string) =>
    line.startsWith('GAP') ? 'gap' : [...line.matchAll(/payload (\S+)/g)].map(([, one]) => one)
  return {
    core,
    send,
    head,
    problems: () => lines.filter(({ level, msg }) => level !== 'info' && msg.startsWith('history')),
    publish: (payload: string, channel = 'room:1') => {
      send('PUBLISH', channel, payload)
      return head()
    },
    kept: (channel = 'room:1') => payloadsOf(send('XRANGE', channel, '-', '+').join(' ')),
    /** The payloads after a position, on which all three ways to resume must agree. */
    after: (position: string, channel = 'room:1') => {
      const pushes = send('XSUBSCRIBE', 'STREAMS', channel, position).map((one) => one.split(' '))
      const followed = pushes.some(([kind]) => kind === 'xgap')
        ? 'gap'
        : pushes.filter(([kind]) => kind === 'xmessage').map((words) => words[2])
      const read = send('XREAD', 'STREAMS', channel, position)
      const range = send('XRANGE', channel, `(${position}`, '+', 'STRICT')
      for (const reply of [read, range]) expect(payloadsOf(reply.join(' '))).toEqual(followed)
      return followed
    },
    crash: () => {
      core.snapshot.save = () => {}
      return core.stop()
    },
  }
}

/** A directory whose server has published `a` and `bb`, and stopped. */
async function saved(directives: Directives = {}) {
  const dir = folderWith()
  const server = await start(dir, 0, directives)
  const positions = { none: server.head(), a: server.publish('a'), b: server.publish('bb') }
  await server.core.stop()
  return { dir, path: join(dir, FILE), ...positions }
}

const setAside = (dir: string) =>
  readdirSync(dir)
    .filter((name) => name.startsWith(`${FILE}.`))
    .map((name) => readFileSync(join(dir, name)))

describe('a clean restart', () => {
  test('continues from every position of every earlier run', async () => {
    const dir = folderWith()
    const published: string[] = []
    const positions: [string, number][] = []
    for (let run = 0; run < 5; run++) {
      const server = await start(dir, run)
      positions.push([server.head(), published.length])
      if (run !== 2) positions.push([server.publish(`m${run}`), published.push(`m${run}`)])
      for (const [position, count] of positions) {
        expect(server.after(position)).toEqual(published.slice(count))
        expect(server.after(position, 'room:quiet')).toEqual([])
      }
      expect(server.problems()).toEqual([])
      expect(server.core.history.recordedCount).toBe(run === 2 ? 0 : 1)
      await server.core.stop()
    }
  })

  test('keeps every byte, position, sender and time, in many blocks', async () => {
    const dir = folderWith()
    const rules = { history: [['*', 'bytes', '16mb', 'sender', 'yes']] }
    const { core } = await start(dir, 0, rules)
    const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))
    for (const [at, size] of [0, 1, 256, 700_000, 3_000_000, 700_000, 700_000, 5].entries()) {
      const payload = payloadOf(Buffer.alloc(size, bytes))
      const sender = at % 2 ? 'jwt:\xff' : undefined
      core.broker.publish({ space: 'channel', key: `\xfe\n${at % 5}`, payload, sender }, () => {})
    }
    const contentOf = ({ history }: TestCore) =>
      history.log.tails().map(({ channel, messages }) => ({ channel, messages }))
    await core.stop()
    const next = await start(dir, 0, rules)
    expect(contentOf(next.core)).toEqual(contentOf(core))
    await next.core.stop()

    const anonymous = await start(dir, 0, { history: [['*', 'bytes', '16mb']] })
    const messages = contentOf(anonymous.core).flatMap((tail) => tail.messages)
    expect(messages.map(({ sender }) => sender)).toEqual(Array(8).fill(undefined))
  })

  test.each([
    [59, ['1'], ['a']],
    [61, ['0'], ['a', 'a']],
  ])('after %d s of a 60 s window answers a repeated id with %j', async (seconds, reply, kept) => {
    const dir = folderWith()
    const directives = { 'http-idempotency-window': '60' }
    const first = await start(dir, 0, directives)
    first.send('SUBSCRIBE', 'room:1')
    first.send('XPUBLISH', 'id', 'room:1', 'a')
    await first.core.stop()
    await (await start(dir, 30, directives)).core.stop()
    const server = await start(dir, seconds, directives)
    expect([server.send('XPUBLISH', 'id', 'room:1', 'a'), server.kept()]).toEqual([reply, kept])
    expect(server.send('XPUBLISH', 'id', 'room:1', 'b')[0]).toMatch(/^KEYREUSED/)
  })

  test('counts the downtime toward the age of a message', async () => {
    const { dir, a, b } = await saved()
    const server = await start(dir, 299)
    expect(server.after(a)).toEqual(['bb'])
    server.core.clock.advance(1_000)
    expect([server.after(a), server.after(b)]).toEqual(['gap', []])
  })

  test.each([[[['room:*']]], [[['room:1'], ['room:*']]]])(
    'remembers that a channel was evicted, under the rules %j',
    async (history) => {
      const { dir, a } = await saved()
      const small = await start(dir, 1, { 'history-max-memory': '1024' })
      small.publish('c', 'room:2')
      await small.core.stop()
      const server = await start(dir, 2, { history })
      expect([server.after(a), server.after(a, 'room:2')]).toEqual(['gap', ['c']])
    },
  )

  test('writes a file for its owner only, which is gone while the server runs', async () => {
    const { dir, path } = await saved()
    if (process.platform !== 'win32') expect(statSync(path).mode & 0o777).toBe(0o600)
    writeFileSync(`${path}.tmp-0123`, 'an interrupted save')
    await start(dir, 1)
    expect(readdirSync(dir)).toEqual(['respcast.lock.2'])
  })

  test('is not disturbed by a second server on the same dir, or by a check', async () => {
    const { dir, a } = await saved()
    const check = new TestCore({ dir, 'history-save': 'yes' })
    await check.start({ readOnly: true })
    await check.stop()
    const server = await start(dir, 1)
    await expect(start(dir, 1)).rejects.toMatchObject({ code: 'ERR_DIR_IN_USE' })
    expect(server.after(a)).toEqual(['bb'])
  })

  test('writes nothing by default', async () => {
    const dir = folderWith()
    const core = new TestCore({ dir, history: [['*']] })
    await core.start()
    await core.stop()
    expect(readdirSync(dir)).toEqual([])
  })
})

const FORMAT_1 = `
  cmVzcGNhc3QtaGlzdG9yeSAxCpABAAAz9SeBygAAAHsibG9jayI6eyJudW1iZXIiOjEsImlub2RlIjoiMjI1NDgyMyIsImJp
  cnRoIjoiMTc5ODU4MDQ1NTkwNDkwNjA0NyJ9LCJ3YWxsTXMiOjE3MDAwMDAwMDAwMDAsIm1vbm90b25pY01zIjowLCJoZWFk
  Ijp7ImVwb2NoIjoxNzAwMDAwMDAwMDAwLCJudW1iZXIiOjJ9LCJqdW1wcyI6W10sInJ1bGVzIjpbeyJwYXR0ZXJuIjoicm9v
  bToqIiwiZmxvb3IiOjB9XX0AAAAAAADwPwYAAAByb29tOjEAAAAAAAAAAAAAAAAAAABAAACAVv68eEIAAAAAAADwPwEAAABh
  AAAAAAAAAAAAAAAAAACAVv68eEIAAIBW/rx4QgAAAAAAAABAAgAAAGJiAAAAAAAAAAAAAAAAAACAVv68eEIAAAAAAAAAQAcA
  AABkZWZhdWx0AgAAAGlkGAAAAFYycTFpSVNSS25vRU92cFhkYzB1ZEl0YQAAAACATxJBAAAAAAAA8D8AAAAAAAAAAAAAAAAz
  9SeB`

test('a stored file of format 1 opens with its messages and ids', async () => {
  const server = await start(folderWith({ [FILE]: atob(FORMAT_1) }), 1)
  server.send('XPUBLISH', 'id', 'room:1', 'a')
  expect(server.kept()).toEqual(['a', 'bb'])
})

describe('changed rules', () => {
  test.each([
    ['room:* count 1', ['bb'], 'gap'],
    ['room:* bytes 1', ['a'], 'gap'],
    ['room:* age 5', [], 'gap'],
    ['room:1', ['a', 'bb'], ['a', 'bb']],
    ['*', ['a', 'bb'], ['a', 'bb']],
  ])('history %s keeps %j', async (rule, kept, fromStart) => {
    const { dir, none, b } = await saved()
    const server = await start(dir, 10, { history: [rule.split(' ')] })
    expect([server.kept(), server.after(none), server.after(b)]).toEqual([kept, fromStart, []])
  })

  test('a channel that had no rule for one run has a gap', async () => {
    const { dir, b } = await saved()
    const other = await start(dir, 1, { history: [['other']] })
    const position = other.publish('unrecorded')
    await other.core.stop()
    const server = await start(dir, 2)
    expect([server.kept(), server.after(b), server.after(position)]).toEqual([[], 'gap', 'gap'])
    expect(server.after(server.head())).toEqual([])
  })
})

describe('where continuity is not certain', () => {
  test.each(['a crash', 'an old file after a crash', 'an old file after a stop'])(
    '%s is a gap, and erased messages stay erased',
    async (event) => {
      const { dir, path, b } = await saved()
      const backup = readFileSync(path)
      const lost = await start(dir, 1)
      lost.send('XTRIM', 'room:1', 'MAXLEN', '0')
      const c = lost.publish('c')
      await (event.endsWith('crash') ? lost.crash() : lost.core.stop())
      if (event.includes('file')) writeFileSync(path, backup)
      const server = await start(dir, 2)
      expect([server.kept(), server.after(b), server.after(c)]).toEqual([[], 'gap', 'gap'])
    },
  )

  test('an exit without a stop is a gap on event channels only', async () => {
    const [dir, rules, events] = [folderWith(), { history: [['*']] }, '__respcast__:events']
    const first = await start(dir, 0, rules)
    const position = first.publish('join', events)
    first.publish('a')
    first.core.snapshot.saveAtExit()
    await first.crash()
    const server = await start(dir, 1, rules)
    expect([server.after(position), server.after(position, events)]).toEqual([['a'], 'gap'])
  })

  test('a run without history-save is a gap', async () => {
    const { dir, b } = await saved()
    await (await start(dir, 1, { 'history-save': 'no' })).core.stop()
    expect((await start(dir, 2)).after(b)).toBe('gap')
  })

  test.each(['', FILE])('a copy of dir/%s has the messages, and a gap', async (name) => {
    const { dir, b } = await saved()
    const copied = folderWith()
    cpSync(join(dir, name), join(copied, name), { recursive: true, preserveTimestamps: true })
    const [original, copy] = [await start(dir, 1), await start(copied, 1)]
    const [c, d] = [original.publish('c'), copy.publish('d')]
    expect(copy.kept()).toEqual(['a', 'bb', 'd'])
    expect([copy.after(b), copy.after(c), original.after(d)]).toEqual(['gap', 'gap', 'gap'])
    expect(copy.problems()).toMatchObject([{ reason: 'dir was copied or restored' }])
  })

  test('a clock that went back begins a later epoch', async () => {
    const { dir, b } = await saved()
    const server = await start(dir, -60)
    expect([server.kept(), server.after(b)]).toEqual([['a', 'bb'], 'gap'])
    expect(comparePositions(server.core.history.head, parsePosition(b)!)).toBeGreaterThan(0)
  })

  test('a rolled-back disk does not reuse the positions of the lost run', async () => {
    const { dir } = await saved()
    // Hard links keep the identity of the files, as the snapshot of a disk does.
    const image = folderWith()
    for (const name of readdirSync(dir)) linkSync(join(dir, name), join(image, name))
    const lost = await start(dir, 1)
    const positions = [lost.head(), lost.publish('c')]
    await lost.core.stop()
    rmSync(dir, { recursive: true })
    renameSync(image, dir)
    for (const seconds of [2, 3]) {
      const server = await start(dir, seconds)
      expect(positions).not.toContain(server.publish('d'))
      for (const position of positions) expect(server.after(position)).toBe('gap')
      await server.core.stop()
    }
  })
})

describe('a file that cannot be used', () => {
  const flip = (at: number) => (file: Buffer) => {
    file[(at + file.length) % file.length]! ^= 1
    return file
  }
  const replace = (from: string, to: string) => (file: Buffer) =>
    Buffer.from(file.toString('latin1').replace(from, to), 'latin1')

  test.each<[string, (file: Buffer) => Buffer, RegExp]>([
    ['is empty', () => Buffer.alloc(0), /damaged/],
    ['lacks its last block', (file) => file.subarray(0, -8), /truncated/],
    ['has a changed length', flip(22), /truncated/],
    ['has a changed summary', flip(40), /checksum/],
    ['has a changed message', flip(-30), /checksum/],
    ['has a line break added', (file) => Buffer.concat([file, Buffer.from('\n')]), /after its end/],
    ['has Windows line ends', replace('\n', '\r\n'), /damaged/],
    ['has a newer format', replace('history 1', 'history 2'), /newer format 2/],
  ])('because it %s is logged and kept, and the next save works', async (_, change, reason) => {
    const { dir, path, b } = await saved()
    const content = change(readFileSync(path))
    writeFileSync(path, content)
    const server = await start(dir, 1)
    expect(server.problems()).toMatchObject([{ path, reason: expect.stringMatching(reason) }])
    expect([server.kept(), server.after(b)]).toEqual([[], 'gap'])
    server.publish('c')
    await server.core.stop()
    expect((await start(dir, 2)).kept()).toEqual(['c'])
    expect(setAside(dir)).toEqual([content])
  })

  test('because it is a directory is logged', async () => {
    const dir = folderWith()
    mkdirSync(join(dir, FILE))
    expect((await start(dir, 0)).problems()).toMatchObject([{ reason: 'it is not a regular file' }])
  })

  test('because its write failed is logged, and leaves nothing behind', async () => {
    const { dir, path, b } = await saved()
    const server = await start(dir, 1)
    // Thrown between two writes, when the temporary file has content.
    vi.spyOn(server.core.broker.memoryIds, 'saved').mockImplementation(function* () {
      yield* []
      throw new Error('ENOSPC: no space left on device')
    })
    await server.core.stop()
    expect(server.problems()).toMatchObject([{ reason: expect.stringContaining('ENOSPC') }])
    expect([existsSync(path), setAside(dir)]).toEqual([false, []])
    expect((await start(dir, 2)).after(b)).toBe('gap')
  })
})

test('an expired channel takes no memory after a restart, and is a gap only for a client that missed its message', async () => {
  const { dir, a, b } = await saved()
  for (const seconds of [400, 800]) {
    const server = await start(dir, seconds)
    expect(server.core.history.log).toMatchObject({ channelCount: 0, memoryBytes: 0 })
    expect([server.after(a), server.after(b), server.after(a, 'room:quiet')]).toEqual([
      'gap',
      [],
      [],
    ])
    server.publish('later', 'room:2')
    await server.core.stop()
  }
})

import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { describe, expect, test, vi } from 'vitest'
import { ByteAccumulator, RequestParser } from '../../../../server/core/resp/request-parser.ts'
import { TCP_LIMITS } from '../../../support/core/parse-requests.ts'

/** Runs the garbage collector. */
function collectGarbage(): void {
  setFlagsFromString('--expose-gc')
  ;(runInNewContext('gc') as () => void)()
}

describe('A promised length', () => {
  test('costs nothing until its bytes come', () => {
    const before = process.memoryUsage().arrayBuffers
    const parsers = Array.from({ length: 200 }, () => {
      const parser = new RequestParser(TCP_LIMITS)
      parser.feed(Buffer.from('*1048576\r\n$536870912\r\nxyz'))
      expect(parser.next()).toBe(false)
      return parser
    })
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(200 * 65_536)
    for (const parser of parsers) expect(parser.pendingBytes).toBe(3)
  })

  test('is met by as many bytes as were received', () => {
    const parser = new RequestParser(TCP_LIMITS)
    parser.feed(Buffer.from('*2\r\n$536870912\r\n'))
    for (let received = 0; received < 100_000; received += 10_000) {
      expect(parser.next()).toBe(false)
      expect(parser.pendingBytes).toBe(received)
      parser.feed(Buffer.alloc(10_000))
    }
  })

  test('counts arguments that are whole, too', () => {
    const parser = new RequestParser(TCP_LIMITS)
    parser.feed(Buffer.from('*3\r\n$5\r\nabcde\r\n$4\r\nab'))
    expect(parser.next()).toBe(false)
    expect(parser.pendingBytes).toBe(7)
  })

  test('counts chunks that wait after a request', () => {
    const parser = new RequestParser(TCP_LIMITS)
    parser.feed(Buffer.from('PING\r\nPI'))
    parser.feed(Buffer.from('NG'))
    parser.feed(Buffer.from('\r\n'))
    parser.next()
    expect(parser.pendingBytes).toBe(6)
  })
})

describe('A byte accumulator', () => {
  const capacityOf = (bytes: Buffer): number => bytes.buffer.byteLength

  test('never holds more than twice what was received, or 256 bytes', () => {
    const source = Buffer.alloc(50_000, 'x')
    for (const piece of [1, 7, 255, 256, 4_096, 50_000]) {
      const accumulator = new ByteAccumulator()
      let received = 0
      while (received + piece <= source.length) {
        accumulator.append(source, received, received + piece, 536_870_912)
        received += piece
      }
      expect(accumulator.length).toBe(received)
      const bytes = accumulator.take()
      expect(bytes.equals(source.subarray(0, received))).toBe(true)
      expect(capacityOf(bytes)).toBeLessThanOrEqual(Math.max(2 * received, 256))
    }
  })

  test('never grows beyond what will be needed', () => {
    const accumulator = new ByteAccumulator()
    const source = Buffer.alloc(1_000, 'x')
    accumulator.append(source, 0, 900, 1_000)
    accumulator.append(source, 900, 1_000, 1_000)
    expect(capacityOf(accumulator.take())).toBe(1_000)
  })

  test('is empty once it was taken', () => {
    const accumulator = new ByteAccumulator()
    accumulator.append(Buffer.from('abc'), 1, 3, 10)
    expect([accumulator.at(0), accumulator.at(1), accumulator.at(2), accumulator.at(-1)]).toEqual([
      0x62,
      0x63,
      undefined,
      undefined,
    ])
    const first = accumulator.take()
    expect(accumulator.length).toBe(0)
    expect(accumulator.take()).toEqual(Buffer.alloc(0))
    accumulator.append(Buffer.from('xyz'), 0, 3, 10)
    expect(first.toString()).toBe('bc')
  })
})

describe('Small pieces', () => {
  /** Counts the bytes that the parser copies, searches or reads again while they arrive one by one. */
  function workFor(head: string, bytes: number): number {
    const parser = new RequestParser(TCP_LIMITS)
    parser.feed(Buffer.from(head))
    parser.next()
    const piece = Buffer.from('1')
    const copy = vi.spyOn(Buffer.prototype as Buffer, 'copy')
    const search = vi.spyOn(Buffer.prototype as Buffer, 'indexOf')
    const concat = vi.spyOn(Buffer, 'concat')
    const at = vi.spyOn(ByteAccumulator.prototype, 'at')
    try {
      for (let i = 0; i < bytes; i++) {
        parser.feed(piece)
        parser.next()
      }
      return [
        ...copy.mock.results.map(({ value }) => value),
        ...search.mock.contexts.map(({ length }) => length),
        ...concat.mock.results.map(({ value }) => value.length),
      ].reduce((sum, count) => sum + count, at.mock.calls.length)
    } finally {
      vi.restoreAllMocks()
    }
  }

  test.each([
    ['a count', '*'],
    ['a length', '*1\r\n$'],
    ['an inline command', 'x'],
    ['an argument', '*1\r\n$65536\r\n'],
  ])('cost a fixed amount of work each: %s', (_name, head) => {
    const work = workFor(head, 20_000)
    expect(work).toBeGreaterThanOrEqual(20_000)
    expect(work).toBeLessThan(6 * 20_000)
  })

  test('are copied a fixed number of times on average', () => {
    const source = Buffer.from('x')
    const accumulator = new ByteAccumulator()
    const copy = vi.spyOn(Buffer.prototype as Buffer, 'copy')
    for (let i = 0; i < 20_000; i++) accumulator.append(source, 0, 1, 131_072)
    const copied = copy.mock.results.reduce((sum, { value }) => sum + Number(value), 0)
    copy.mockRestore()
    expect(copied).toBeLessThan(3 * 20_000)
    expect(accumulator.take().buffer.byteLength).toBe(32_768)
  })

  test('never reach the bytes of another accumulator, taken or not', () => {
    const fill = (letter: string, bytes: number): ByteAccumulator => {
      const accumulator = new ByteAccumulator()
      while (accumulator.length < bytes) accumulator.append(Buffer.alloc(100, letter), 0, 100, 1e6)
      return accumulator
    }
    fill('a', 5_000)
    const taken = fill('b', 1_000).take()
    const waiting = fill('c', 500)
    fill('d', 5_000)
    expect([taken, waiting.take()].map(String)).toEqual(['b'.repeat(1_000), 'c'.repeat(500)])
  })
})

describe('An idle parser', () => {
  test('keeps nothing of the requests it has parsed', async () => {
    const parser = new RequestParser(TCP_LIMITS)
    const parse = (): WeakRef<ArrayBufferLike> => {
      const head = '*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n$90000\r\n'
      const chunk = Buffer.allocUnsafeSlow(head.length + 90_002)
      chunk.write(head)
      chunk.write('\r\n', head.length + 90_000)
      parser.feed(chunk)
      expect(parser.next()).toBe(true)
      parser.feed(Buffer.from('PING\r\n'))
      expect(parser.next()).toBe(true)
      expect(parser.next()).toBe(false)
      return new WeakRef(chunk.buffer)
    }
    const held = parse()
    await new Promise((resolve) => setImmediate(resolve))
    collectGarbage()
    expect(held.deref()).toBeUndefined()
  })
})

import { describe, expect, test } from 'vitest'
import type { Client } from '../../../../server/access/client/client.ts'
import { Backlog } from '../../../../server/core/delivery/backlog.ts'
import { Flusher, WriteQueue } from '../../../../server/core/delivery/flusher.ts'
import type { Output } from '../../../../server/core/delivery/output.ts'

/** A flusher over outputs that only note when they are written. */
function flusher(costMs: number, count: number) {
  const turns: (() => void)[] = []
  const log: string[] = []
  let nowMs = 0
  const turn = {
    backlog: new Backlog(),
    bytes: 0,
    trim: () => log.push('trim'),
    end: () => {
      turn.bytes = 0
      log.push('end of turn')
    },
  }
  const flush = new Flusher<Client>({
    atEndOfTurn: (callback) => turns.push(callback),
    nowMs: () => nowMs,
    turn,
    guard: {
      beforeWrite: ({ client }) => log.push(`before ${client.id}`),
      afterWrite: ({ client }) => log.push(`after ${client.id}`),
    },
    eviction: { note: (client) => log.push(`measure ${client.id}`) },
    counters: { bytesOut: 0, writes: 0 },
    check: () => {},
  })
  const outputs = Array.from({ length: count }, (_, id) => {
    const write = (): void => {
      log.push(`write ${id}`)
      nowMs += costMs
    }
    return { client: { id }, flush: write } as unknown as Output<Client>
  })
  /** Runs the next slice. @returns The number of its writes. */
  const slice = (): number => {
    turns.shift()?.()
    return writes(log.splice(0)).length
  }
  return { flush, turn, turns, log, outputs, slice, rest: (ms: number) => (nowMs += ms) }
}

describe('A flusher', () => {
  test('writes each output at the end of the turn, between the looks at its limits', () => {
    const { flush, turns, log, outputs } = flusher(0, 2)
    for (const output of outputs) flush.add(output, false)
    expect(turns).toHaveLength(1)
    expect(log).toEqual([])
    turns.shift()?.()
    expect(log).toEqual([
      'before 0',
      'write 0',
      'after 0',
      'measure 0',
      'before 1',
      'write 1',
      'after 1',
      'measure 1',
      'end of turn',
    ])
    expect(turns).toEqual([])
  })

  test('calls back before the slice that is next, however long outputs have been waiting', () => {
    const { flush, turns, log, outputs } = flusher(1, 20)
    for (const output of outputs) flush.add(output, false)
    turns.shift()?.()
    log.length = 0
    flush.beforeWrites(() => log.push('sent'))
    expect(turns).toHaveLength(1)
    turns.shift()?.()
    expect(log.slice(0, 2)).toEqual(['sent', 'before 1'])
  })

  test('calls back at the end of the turn if nothing is to be written, and once', () => {
    const { flush, turns, log } = flusher(0, 0)
    flush.beforeWrites(() => log.push('first'))
    flush.beforeWrites(() => {
      log.push('second')
      flush.beforeWrites(() => log.push('next turn'))
    })
    expect(log).toEqual([])
    turns.shift()?.()
    expect(log).toEqual(['first', 'second', 'end of turn'])
    expect(turns).toHaveLength(1)
    turns.shift()?.()
    expect(log).toEqual(['first', 'second', 'end of turn', 'next turn', 'end of turn'])
    expect(turns).toEqual([])
  })

  test('gives the loop its turn when a slice is over, and ends the turn after the last', () => {
    const { flush, turns, log, outputs } = flusher(1, 40)
    for (const output of outputs) flush.add(output, false)
    let slices = 0
    for (; turns.length > 0; slices++) turns.shift()?.()
    expect(slices).toBe(40)
    expect(writes(log)).toEqual(outputs.map(({ client }) => `write ${client.id}`))
    expect(log.filter((line) => line === 'end of turn')).toHaveLength(1)
    expect(log.at(-1)).toBe('end of turn')
  })

  test.each([
    ['a quarter of a millisecond', 40, 5],
    ['longer for a long queue', 1_000, 25],
    ['at most 2 ms for any queue', 100_000, 33],
  ])('writes for %s', (_what, count, size) => {
    const { flush, outputs, rest, slice } = flusher(1 / 16, count)
    rest(60_000)
    for (const output of outputs) flush.add(output, false)
    expect(slice()).toBe(size)
  })

  test('writes the messages of a read at the end of the iteration, even after a rest', () => {
    const { flush, turn, turns, log, outputs, rest, slice } = flusher(0, 40)
    const nowMs = rest(60_000)
    flush.hold()
    turn.bytes = 100
    for (const output of outputs) flush.add(output, false)
    flush.answer(nowMs)
    expect([writes(log).length, turns.length]).toEqual([0, 1])
    expect(slice()).toBe(40)
  })

  test.each([
    [0.5, 33],
    [50, 161],
  ])('after %d ms of other work writes %i waiting subscribers', (breakMs, size) => {
    const { flush, outputs, rest, slice } = flusher(1 / 16, 400)
    for (const output of outputs) flush.add(output, false)
    slice()
    rest(breakMs)
    expect(slice()).toBe(size)
  })

  test('keeps up when each message costs a fifth of a write to read', () => {
    const { flush, outputs, rest, slice } = flusher(1 / 64, 100_000)
    let queued = 0
    let written = 0
    // 90 % of the CPU time: each iteration reads what arrived during the previous one.
    for (let arrived = 100, lastMs = 0; queued < 90_000;) {
      for (const output of outputs.slice(queued, (queued += arrived))) flush.add(output, false)
      rest(arrived / 320)
      written += slice()
      expect(queued - written).toBeLessThan(200)
      arrived = Math.ceil((rest(0) - lastMs) * 48)
      lastMs = rest(0)
    }
  })

  test('writes for 10 ms at a time while the backlog is full, and reports room after the pass', () => {
    const { flush, turn, outputs, slice } = flusher(1, 40)
    for (const output of outputs) flush.add(output, false)
    turn.backlog.addMessage(262_144, 40)
    let calls = 0
    flush.whenRoom(() => calls++)
    expect([slice(), slice(), slice(), flush.isFull, calls]).toEqual([11, 11, 11, true, 0])
    // Outputs that join during a pass do not prolong it.
    for (const output of outputs.slice(0, 30)) flush.add(output, false)
    expect([slice(), flush.isFull, calls]).toEqual([11, false, 1])
  })

  test('trims the turn after each pass that leaves outputs waiting', () => {
    const { flush, turns, log, outputs } = flusher(1, 3)
    for (const output of outputs) flush.add(output, false)
    turns.shift()?.()
    flush.add(outputs[0] as Output<Client>, false)
    while (turns.length > 0) turns.shift()?.()
    const steps = log.filter((line) => /^(write|trim|end)/.test(line))
    expect(steps).toEqual(['write 0', 'write 1', 'write 2', 'trim', 'write 0', 'end of turn'])
  })

  test('reports room even if no output is queued', () => {
    const { flush, turn, slice } = flusher(1, 0)
    turn.backlog.addMessage(4_194_304, 0)
    let calls = 0
    flush.whenRoom(() => calls++)
    slice()
    expect([flush.isFull, calls]).toEqual([false, 1])
  })

  test('seals segments every 4 MB under a load that never lets the queue empty', () => {
    const { flush, turn, turns, log, outputs } = flusher(1, 40)
    for (const output of outputs) flush.add(output, false)
    for (let count = 0; count < 500; count++) {
      turn.bytes += 100_000
      turns.shift()?.()
      flush.add(outputs[count % 40] as Output<Client>, false)
    }
    expect(log.filter((line) => line === 'end of turn')).toHaveLength(11)
  })

  test('writes who waits before those who came later', () => {
    const { flush, turns, log, outputs } = flusher(1, 40)
    for (const output of outputs.slice(0, 39)) flush.add(output, false)
    turns.shift()?.()
    flush.add(outputs[39] as Output<Client>, false)
    expect(turns).toHaveLength(1)
    while (turns.length > 0) turns.shift()?.()
    expect(writes(log).at(-1)).toBe('write 39')
  })

  test('writes those who wait for a reply before all others, also in the middle of a long flush', () => {
    const { flush, turns, log, outputs } = flusher(1, 40)
    for (const output of outputs.slice(0, 38)) flush.add(output, false)
    flush.add(outputs[38] as Output<Client>, true)
    turns.shift()?.()
    expect(writes(log)[0]).toBe('write 38')
    flush.add(outputs[39] as Output<Client>, true)
    const before = writes(log).length
    turns.shift()?.()
    expect(writes(log)[before]).toBe('write 39')
    while (turns.length > 0) turns.shift()?.()
    expect(writes(log)).toHaveLength(40)
  })

  test('answers those who wait for a reply at once where all of a read was executed, the others at the end', () => {
    const { flush, turns, log, outputs } = flusher(0, 3)
    const [publisher, subscriber, other] = outputs as [
      Output<Client>,
      Output<Client>,
      Output<Client>,
    ]
    flush.hold()
    flush.add(publisher, true)
    expect(turns).toEqual([])
    flush.add(subscriber, false)
    flush.answer(0)
    expect(writes(log)).toEqual(['write 0'])
    flush.add(other, true)
    turns.shift()?.()
    expect(writes(log)).toEqual(['write 0', 'write 2', 'write 1'])
    expect(turns).toEqual([])
  })

  test('answers nobody where nobody waits for a reply', () => {
    const { flush, turns, log, outputs } = flusher(0, 1)
    flush.hold()
    flush.answer(0)
    expect([log, turns]).toEqual([[], []])
    flush.add(outputs[0] as Output<Client>, true)
    expect(turns).toHaveLength(1)
  })

  test('puts off the answers that do not fit in a slice', () => {
    const { flush, turns, log, outputs } = flusher(1, 10)
    flush.hold()
    for (const output of outputs) flush.add(output, true)
    flush.answer(0)
    expect(writes(log)).toHaveLength(7)
    while (turns.length > 0) turns.shift()?.()
    expect(writes(log)).toHaveLength(10)
  })
})

/** The writes in a log, in their order. */
function writes(log: readonly string[]): string[] {
  return log.filter((line) => line.startsWith('write'))
}

const output = (id: number): Output<Client> => ({ client: { id } }) as unknown as Output<Client>

test('A write queue gives outputs out in the order in which they came, however many come meanwhile', () => {
  const queue = new WriteQueue<Client>()
  expect([queue.isEmpty, queue.shift()]).toEqual([true, undefined])
  let came = 0
  let taken = 0
  // It never runs empty here, so that its front has to be given back on the way.
  for (let i = 0; i < 10; i++) queue.push(output(came++))
  for (let round = 0; round < 30_000; round++) {
    queue.push(output(came++))
    expect(queue.shift()?.client.id).toBe(taken++)
  }
  while (!queue.isEmpty) expect(queue.shift()?.client.id).toBe(taken++)
  expect(taken).toBe(came)
  queue.push(output(7))
  expect(queue.shift()?.client.id).toBe(7)
})

test('A message does not wait for the closes of clients that were cut before it', () => {
  const { flush, turns, log, outputs } = flusher(1, 30)
  for (const cut of outputs.slice(1)) flush.addCut(cut)
  flush.add(outputs[0] as Output<Client>, false)
  while (turns.length > 0) turns.shift()?.()
  expect(log.filter((line) => line.startsWith('write'))).toEqual(
    outputs.map((_, id) => `write ${id}`),
  )
})

test('The delay of a flusher is the duration of a pass, and 0 when no subscriber waits', () => {
  const { flush, outputs, slice } = flusher(20, 3)
  for (const one of outputs) flush.add(one, false)
  const delays = [0, 1, 2, 3, 4].map((at) => {
    slice()
    if (at < 2) flush.add(outputs[at], false)
    return flush.delayMs
  })
  expect(delays).toEqual([20, 40, 60, 60, 0])
})

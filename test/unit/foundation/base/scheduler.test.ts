import { describe, expect, test } from 'vitest'
import { Scheduler } from '../../../../server/foundation/base/scheduler.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { ManualTurn } from '../../../support/core/test-core.ts'

function setUp() {
  const clock = new FakeClock()
  const turn = new ManualTurn()
  const scheduler = new Scheduler(clock, turn.atEndOfTurn)
  const log: string[] = []
  /** A task that logs its name and takes `ms`. */
  const task = (name: string, ms: number) => (): void => {
    log.push(name)
    clock.advance(ms)
  }
  /** Calls `method` with one task per letter of `names`. */
  const add = (
    method: 'enqueue' | 'runOrEnqueue',
    names: string,
    ms: number,
    queue = 'q',
  ): void => {
    for (const name of names.split('')) scheduler[method](queue, task(name, ms))
  }
  /** The tasks that ran since the last call. */
  const ran = (): string => log.splice(0).join('')
  /** Ends `count` iterations. @returns The tasks of each. */
  const iterate = (count: number): string[] =>
    Array.from({ length: count }, () => {
      turn.endOne()
      return ran()
    })
  return { clock, turn, scheduler, task, add, ran, iterate }
}

const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at)

describe('forEach', () => {
  test('finishes a few items within the call, even if the budget is spent', () => {
    const { scheduler, task, add, ran } = setUp()
    add('runOrEnqueue', 'a', 100)
    const { isDone } = scheduler.forEach(numbers(31), task('i', 1), task('!', 0))
    expect([isDone, ran()]).toEqual([true, `a${'i'.repeat(31)}!`])
  })

  test('finishes any number of items within the call while the clock stands still', () => {
    expect(setUp().scheduler.forEach(numbers(10_000), () => {}).isDone).toBe(true)
  })

  test('continues in later iterations, four milliseconds in each', () => {
    const { scheduler, task, ran, iterate } = setUp()
    const progress = scheduler.forEach(numbers(150), task('i', 1 / 16), task('!', 0))
    expect([ran().length, progress.isDone]).toEqual([64, false])
    expect(iterate(3)).toEqual(['i'.repeat(64), `${'i'.repeat(22)}!`, ''])
    expect(progress.isDone).toBe(true)
  })

  test('skips deleted items, visits added ones, and passes the start time of each batch', () => {
    const { scheduler, clock, turn } = setUp()
    const items = new Set(numbers(70))
    const seen = new Map<number, number>()
    scheduler.forEach(items, (item, nowMs) => {
      seen.set(item, nowMs)
      clock.advance(1)
    })
    items.delete(50)
    items.add(-1)
    turn.end()
    expect([...seen.keys()]).toEqual([...items])
    expect([...new Set(seen.values())]).toEqual([0, 32, 64])
  })
})

describe('A queue', () => {
  test('runs enqueued tasks at the end of the iteration, in order and within the budget', () => {
    const { add, ran, iterate } = setUp()
    add('enqueue', 'abcde', 2)
    expect([ran(), ...iterate(1)]).toEqual(['', 'ab'])
    add('enqueue', 'f', 2)
    expect(iterate(3)).toEqual(['cd', 'ef', ''])
  })

  test('runs tasks within the call until the budget is spent, and again once it is renewed', () => {
    const { add, ran, iterate } = setUp()
    add('runOrEnqueue', 'abcdefg', 2)
    expect([ran(), ...iterate(4)]).toEqual(['ab', 'cd', 'ef', 'g', ''])
    add('runOrEnqueue', 'hi', 2)
    expect([ran(), ...iterate(1)]).toEqual(['hi', ''])
    add('runOrEnqueue', 'j', 2)
    expect(ran()).toBe('j')
  })

  test('does not let a task overtake its own queue, but lets it overtake others', () => {
    const { add, ran, iterate } = setUp()
    add('enqueue', 'a', 0)
    add('runOrEnqueue', 'b', 0)
    add('runOrEnqueue', 'X', 0, 'other')
    expect([ran(), ...iterate(1)]).toEqual(['X', 'ab'])
  })

  test('runs one task per iteration if each exceeds the budget', () => {
    const { add, ran, iterate } = setUp()
    add('runOrEnqueue', 'abc', 100)
    expect([ran(), ...iterate(3)]).toEqual(['a', 'b', 'c', ''])
  })

  test('runs a task that one of its tasks added in the next iteration', () => {
    const { scheduler, add, iterate } = setUp()
    scheduler.enqueue('q', () => add('runOrEnqueue', 'c', 0))
    add('enqueue', 'b', 0)
    expect(iterate(3)).toEqual(['b', 'c', ''])
  })

  test('repeats a step once per iteration until it returns false', () => {
    const { scheduler, task, iterate } = setUp()
    let left = 3
    scheduler.repeat('q', () => {
      task('s', 0)()
      return --left > 0
    })
    expect(iterate(4)).toEqual(['s', 's', 's', ''])
  })

  test('continues after a task has thrown, and does not repeat it', () => {
    const { scheduler, turn, add, ran, iterate } = setUp()
    add('enqueue', 'a', 0)
    scheduler.enqueue('q', () => {
      throw new Error('bug')
    })
    add('enqueue', 'b', 0)
    expect(() => turn.endOne()).toThrow('bug')
    expect([ran(), ...iterate(2)]).toEqual(['a', 'b', ''])
  })
})

describe('The budget', () => {
  test('is divided evenly, however many tasks a queue holds', () => {
    const { add, iterate } = setUp()
    add('enqueue', 'a'.repeat(1_000), 1, 'flood')
    add('enqueue', 'XYZ', 1)
    expect(iterate(3)).toEqual(['aaXY', 'aaZ', 'aaaa'])
  })

  test('is shared by forEach and queues', () => {
    const { scheduler, task, add, ran, iterate } = setUp()
    scheduler.forEach(numbers(1_000), task('i', 1 / 16))
    add('runOrEnqueue', 'abc', 1)
    expect([ran(), ...iterate(1)]).toEqual(['i'.repeat(64), `${'i'.repeat(32)}ab`])
  })

  test('goes first to the jobs that an overrun left out', () => {
    const { add, iterate } = setUp()
    for (const name of ['a', 'b', 'c']) add('enqueue', name.repeat(2), 10, name)
    expect(iterate(7)).toEqual(['a', 'b', 'c', 'a', 'b', 'c', ''])
  })

  test('is charged once for nested work', () => {
    const { scheduler, task, add, ran } = setUp()
    scheduler.runOrEnqueue('outer', () => scheduler.forEach([0], task('i', 2)))
    add('runOrEnqueue', 'abc', 1)
    expect(ran()).toBe('iab')
  })
})

test('Callbacks that a job defers to the end of the iteration run before the job continues', () => {
  const { scheduler, turn, task, add, iterate } = setUp()
  scheduler.enqueue('q', () => {
    add('enqueue', 'b', 0)
    turn.atEndOfTurn(task('F', 0))
  })
  expect(iterate(2)).toEqual(['', 'Fb'])
})

describe('A time slice', () => {
  test('starts with the remaining budget, and gets a new share at the end of the iteration', async () => {
    const { scheduler, clock, add, iterate } = setUp()
    add('runOrEnqueue', 'a', 1)
    const slice = scheduler.timeSlice()
    const isOverAfter = (ms: number): boolean => {
      clock.advance(ms)
      return slice.isOver
    }
    expect([isOverAfter(2), isOverAfter(1)]).toEqual([false, true])
    const next = slice.next()
    add('enqueue', 'bcd', 1)
    expect(iterate(1)).toEqual(['abc'])
    await next
    expect([isOverAfter(1), isOverAfter(1)]).toEqual([false, true])
  })
})

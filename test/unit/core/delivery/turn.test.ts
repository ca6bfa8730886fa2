import { expect, test } from 'vitest'
import { payloadOf, Segment } from '../../../../server/core/delivery/segment.ts'
import { Turn } from '../../../../server/core/delivery/turn.ts'
import { PoisonedArenas } from '../../../support/core/poisoned-arenas.ts'

test('trimming recycles the segments that have been sent, and leaves queued ones open', () => {
  const arenas = new PoisonedArenas()
  const turn = new Turn(arenas)
  const begin = () => {
    const open = new Segment('message', 'c', arenas)
    open.append(Buffer.from('prefix'), undefined, payloadOf(Buffer.from('x')), Infinity)
    open.retain()
    turn.began({ open, seal: () => Object.assign(open, { sealed: true }) })
    return open
  }
  const [sent, queued, last] = [begin(), begin(), begin()]
  const state = () => [sent.sealed, queued.sealed, last.sealed, arenas.given]

  sent.release()
  turn.trim()
  expect(state()).toEqual([true, false, false, 1])
  last.release()
  turn.trim()
  expect(state()).toEqual([true, false, true, 2])
  turn.end()
  expect(state()).toEqual([true, true, true, 2])
})

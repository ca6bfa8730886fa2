import { expect, test } from 'vitest'
import { SortedList } from '../../../../server/foundation/base/sorted-list.ts'
import { Dice } from '../../../support/model/dice.ts'

test.each([
  ['no', undefined],
  ['distinct', (item) => item],
  ['shared', (item) => Math.floor(item / 50)],
])('agrees with a sorted array while it grows and shrinks, with %s ranks', (_, rankOf) => {
  const dice = new Dice(1)
  const list = new SortedList<number>((a, b) => a - b, rankOf)
  const model = new Set<number>()
  for (let step = 0; step < 12_000; step++) {
    const item = dice.below(400)
    const isGrowing = step % 4_000 < 2_000
    if (isGrowing && !model.has(item)) {
      list.add(item)
      model.add(item)
    } else if (!isGrowing || dice.oneIn(4)) {
      list.delete(item)
      model.delete(item)
    }
    if (step % 20 > 0) continue
    const sorted = [...model].toSorted((a, b) => a - b)
    expect(list.first).toBe(sorted[0])
    expect([...list.from((one) => one >= item)]).toEqual(sorted.filter((one) => one >= item))
  }
})

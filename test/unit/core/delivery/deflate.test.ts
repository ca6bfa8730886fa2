import { expect, test } from 'vitest'
import { deflate, deflatedFrame } from '../../../../server/core/delivery/deflate.ts'
import { jsonText, noise, wireMessages } from '../../../support/wire/compression.ts'
import { cutAtRandom, seededRandom } from '../../../support/model/random.ts'

test.each(
  [0, 1, 65_535, 65_536, 200_000].flatMap(
    (gap) =>
      [
        [gap, 0, 0],
        [0, gap, 0],
        [0, 0, gap],
      ] as const,
  ),
)(
  'splices two compressed parts with %i stored bytes before, %i between and %i after them',
  (before, between, after) => {
    const text = jsonText(before + between + after + 4_000)
    const bytes = Buffer.from(text)
    const parts = [before, before + 2_000 + between].map((start) => {
      const end = start + 2_000
      return { start, end, deflated: deflate([bytes.subarray(start, end)]) as Buffer }
    })
    for (const buffers of [
      [bytes],
      [Buffer.alloc(0), ...cutAtRandom(bytes, 900, seededRandom(1))],
    ]) {
      const frame = Buffer.concat(deflatedFrame(buffers, parts))
      expect(wireMessages(frame)).toMatchObject([{ isCompressed: true, text }])
    }
  },
)

test('declines incompressible bytes', () => {
  expect(deflate([Buffer.from(noise(5_000), 'latin1')])).toBeUndefined()
})

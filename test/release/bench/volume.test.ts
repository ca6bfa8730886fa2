import { join } from 'node:path'
import { expect, test } from 'vitest'
import { OPERATION_NAMES } from '../../../shared/operations/table.ts'
import { measure } from '../../../bench/volume/measure.ts'
import { ROWS } from '../../../bench/volume/rows.ts'

const root = join(import.meta.dirname, '../../..')

test('every operation has a row', () => {
  const measured = ROWS.flatMap(({ name }) => name.replace(/:.*/, '').split(', '))
  expect(OPERATION_NAMES.filter((name) => !measured.includes(name))).toEqual([])
})

/** A short form of `npm run bench -- volume`. Each row checks its own result. */
test.each(ROWS)('measures $name', async (row) => {
  const setup = { root, library: root, isGateway: false }
  const result = await measure(setup, row, Math.ceil(row.size / 10))
  expect(Object.values(result).filter(Number.isFinite)).toHaveLength(5)
})

test.each([false, true])(
  'a backlog of 100,000 messages fits a 256 MB heap; gateway: %s',
  async (isGateway) => {
    for (const name of ['read: 100 in each room', 'consume: room after room']) {
      const row = ROWS.find((each) => each.name === name)
      await expect(
        measure({ root, library: root, isGateway }, row, 100_000),
      ).resolves.toHaveProperty('cpuMs')
    }
  },
  300_000,
)

import { expect, test } from 'vitest'
import { batchesOf } from '../../../../server/fleet/control/batches.ts'
import { encodeEntry, problemOfEntry, VALUE_UNITS } from '../../../../server/fleet/control/codec.ts'

const uuid = '0'.repeat(16)

test.each([
  ['many small values', 1_200, 'x'],
  ['large values', 300, 'x'.repeat(10_000)],
  ['the largest values, of bytes that need escapes', 4, '\xff'.repeat(VALUE_UNITS)],
])('every batch of %s fits one entry, and none is lost', (_, count, value) => {
  const all = Array.from({ length: count }, (_each, at) => ({
    key: `u:${at}`,
    version: 1,
    uuid,
    value,
  }))
  const batches = [...batchesOf(all)]
  expect(batches.flat()).toEqual(all)
  for (const registers of batches) {
    const entry = { uuid, origin: { node: uuid, user: '', address: '' }, atMs: 1, registers }
    expect(problemOfEntry(entry, encodeEntry(entry))).toBeUndefined()
  }
})

import { expect, test } from 'vitest'
import { readBody } from '../../../../server/backend/http/body.ts'

test('keeps no chunk, so a body of single bytes costs only its size', async () => {
  const chunk = new Uint8Array(1)
  async function* bytes() {
    for (let at = 0; at < 100; at++) yield chunk.fill(at)
  }
  const expected = Uint8Array.from({ length: 100 }, (_, at) => at)
  for (const limit of [100, 1000]) expect(await readBody(bytes(), limit)).toEqual(expected)
  expect(await readBody(bytes(), 99)).toBe('too large')
})

import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { shortSha256 } from '../../../../shared/base/sha256.ts'

test("agrees with Node.js' SHA-256 at every length that it takes", () => {
  for (let length = 0; length <= 55; length++) {
    const bytes = Buffer.from(Array.from({ length }, (_, at) => at * 37 + length * 101))
    const expected = createHash('sha256').update(bytes).digest('hex')
    expect(shortSha256(bytes.toString('latin1'))).toBe(expected)
  }
})

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { CHUNK_BYTES, linesWith } from '../../../../server/foundation/audit/search.ts'
import { folderWith } from '../../../support/folder.ts'

async function search(folder, names, texts) {
  const found = []
  const paths = names.map((name) => join(folder, name))
  for await (const line of linesWith(paths, texts)) found.push(line)
  return found
}

/** Lines that do not match, of so many bytes together. */
const filler = (bytes) =>
  `${'-'.repeat(99)}\n`.repeat(Math.floor(bytes / 100) - 1) + `${'-'.repeat(99 + (bytes % 100))}\n`

test.each([1, 2])('finds a line once, at whichever byte chunk %i cuts it', async (chunk) => {
  const line = 'revoked zoë €'
  const folder = folderWith()
  const bytes = Buffer.byteLength(line)
  for (let after = -1; after <= bytes + 2; after++) {
    const rest = filler(chunk * CHUNK_BYTES - after)
    writeFileSync(join(folder, 'audit.log'), `first zoë\n${line}\n${rest}`)
    expect(await search(folder, ['audit.log'], ['zoë']), `${after} bytes`).toEqual([
      line,
      'first zoë',
    ])
  }
})

test('yields the matching lines of each file from its end, and skips a missing file', async () => {
  const lines = Array.from({ length: 9_000 }, (_, at) => `${at} ${'abc'[at % 3].repeat(at % 200)}`)
  const [older, newer] = [lines.slice(0, 4_000), lines.slice(4_000)]
  const folder = folderWith({ newer: `${newer.join('\n')}\n`, older: older.join('\n') })
  expect(await search(folder, ['newer', 'missing', 'older'], ['a', 'b'])).toEqual(
    lines.filter((line) => /[ab]/.test(line)).toReversed(),
  )
})

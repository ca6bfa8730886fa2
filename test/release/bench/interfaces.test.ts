import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { FEATURES } from '../../../bench/interfaces/features.ts'

const program = join(import.meta.dirname, '../../../bench/interfaces/run.ts')

/** A short form of `npm run bench -- interfaces`. Each feature checks its own result. */
test('times every feature through at least three interfaces', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [program, '--runs', '1'])
  const timed = stdout
    .split('\n')
    .map((line) => line.split('|').map((cell) => cell.trim()))
    .filter((cells) => cells.filter((cell) => /^\d/.test(cell)).length >= 3)
  expect(timed.map(([, name]) => name)).toEqual(FEATURES.map(({ name }) => name))
}, 120_000)

import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { ROOT } from '../../support/process.ts'

/** Keeps 8 MB of a buffer and half a million objects, a few more every 5 ms, and prints the MB of one half of the young generation. */
const PROGRAM = `
  import { getHeapSpaceStatistics } from 'node:v8'
  import { tuneEngine } from './dist/server/cli/engine.js'
  tuneEngine()
  const kept = [Buffer.alloc(2 ** 23)]
  let most = 0
  while (kept.length < 500) {
    kept.push(Array.from({ length: 1_000 }, (_, at) => ({ at, kept })))
    await new Promise((resolve) => setTimeout(resolve, 5))
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')
    most = Math.max(most, young.space_used_size + young.space_available_size)
  }
  console.log(String(Math.round(most / 2 ** 20)))
`

test.each([
  ['grows to 4 MB and no further', '', '4\n'],
  ['is left to the operator who has sized it', '--max-semi-space-size=8', '8\n'],
])('The young generation %s, and V8 knows every option', (_what, options, megabytes) => {
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', PROGRAM], {
    cwd: ROOT,
    env: { NODE_OPTIONS: options },
    encoding: 'utf8',
  })
  expect([stdout, stderr]).toEqual([megabytes, ''])
})

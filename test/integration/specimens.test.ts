import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { ROOT } from '../support/process.ts'

/** Rehearses, and collects garbage three times, after which V8 has let go of the shapes without objects. */
const PROGRAM = `
  import { setTimeout as sleep } from 'node:timers/promises'
  import { setFlagsFromString } from 'node:v8'
  import { warmUp } from './dist/server/cli/warm-up.js'
  await warmUp({ debug() {} })
  await sleep(100)
  setFlagsFromString('--trace-deopt')
  for (let round = 0; round < 3; round++) gc()
`

/** Methods of segments and output queues that run for each message. */
const OF_MESSAGES = /<SharedFunctionInfo (#bulkHeader|#lineEnd|#used|#advance|closeTail)>/g

test('The code that a rehearsal has compiled for messages outlives full collections', () => {
  const words = ['--expose-gc', '--input-type=module', '-e', PROGRAM]
  const { status, stdout } = spawnSync(process.execPath, words, { cwd: ROOT, encoding: 'utf8' })
  expect([status, stdout.match(OF_MESSAGES)]).toEqual([0, null])
})

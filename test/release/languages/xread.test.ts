import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'vitest'
import { expectResumingWorker, type Read } from '../../support/interop/xread-worker.ts'
import { runProgram } from '../../support/programs/run-program.ts'

const PYTHON = '/usr/bin/python3'
const SCRIPT = join(import.meta.dirname, 'redis_py_xread.py')

/** Debian 12 has 4.3, and RESP3 came with 5.0. */
const major = Number(String(execFileSync(PYTHON, ['-c', 'import redis; print(redis.VERSION[0])'])))

test.each(major < 5 ? ['2'] : ['2', '3'])(
  "Python's redis resumes with xread in RESP%s",
  (protocol) =>
    expectResumingWorker(async (port, id, blockMs) => {
      const worker = runProgram(PYTHON, [SCRIPT, `${port}`, protocol, id, `${blockMs}`])
      if ((await worker.ended) !== 0) throw new Error(worker.output())
      return JSON.parse(worker.output()) as Awaited<ReturnType<Read>>
    }),
)

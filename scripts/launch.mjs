// @ts-check
// `node scripts/launch.mjs <name> [argument ...]`: builds what a program needs, then runs it in this process. That does the job of a
// shell's `exec`, which cmd.exe lacks: the program gets the signals, and its exit code is the script's.
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { runSteps } from './build/run-steps.mjs'
import { ROOT, STEPS } from './build/steps.mjs'
import { ignoreDuplicateSignals, stopWithParent } from './npm-signals.mjs'

const PROGRAMS = new Map([
  ['server', { file: 'dist/server/main.js', steps: STEPS.map(({ name }) => name) }],
  ['answer', { file: 'web/examples/streamed-answer/server.js', steps: ['server', 'bindings'] }],
  ['board', { file: 'web/examples/board/server.ts', steps: ['server', 'bindings'] }],
  ['chat', { file: 'web/examples/chat/server.js', steps: ['server', 'bindings'] }],
  ['orders', { file: 'web/examples/orders/server.ts', steps: ['server', 'bindings'] }],
])

const program = PROGRAMS.get(process.argv[2] ?? '')
if (program === undefined) {
  console.error(`Usage: node scripts/launch.mjs ${[...PROGRAMS.keys()].join('|')} [argument ...]`)
  process.exit(2)
}

stopWithParent(ignoreDuplicateSignals())
if (!(await runSteps(ROOT, STEPS, { names: program.steps }))) process.exit(1)

const file = join(ROOT, program.file)
// The program reads its arguments from argv[2] on, and node:cluster starts workers from argv[1].
process.argv.splice(1, 2, file)
await import(pathToFileURL(file).href)

// @ts-check
// `node scripts/dispatch.mjs bench|measure|chaos [name] [option ...]`: builds what a program of programs.mjs needs, then runs it.
import { spawn } from 'node:child_process'
import { runSteps } from './build/run-steps.mjs'
import { ROOT, STEPS } from './build/steps.mjs'
import { headerOf, PROGRAMS } from './programs.mjs'

const [script = '', ...args] = process.argv.slice(2)
const programs = PROGRAMS[script] ?? []
const name = args[0]?.startsWith('-') ? undefined : args.shift()
const program = name === undefined ? programs[0] : programs.find((each) => each.name === name)

if (program === undefined) {
  console.error(`Unknown name '${name ?? script}'.\n\n${usage()}`)
  process.exitCode = 2
} else if (args.includes('--help') || args.includes('-h')) {
  console.log(name === undefined ? usage() : headerOf(program.file))
} else {
  await run(program)
}

function usage() {
  const lines = programs.map(
    (each, at) => `  ${each.name.padEnd(17)}${each.summary}${at === 0 ? ' (default)' : ''}`,
  )
  return `Usage: npm run ${script} -- [name] [option ...]

${lines.join('\n')}

For the options of one: npm run ${script} -- <name> --help`
}

/** @param {import('./programs.mjs').Program} program */
async function run({ file, steps = ['server'], nodeFlags = [] }) {
  if (!(await runSteps(ROOT, STEPS, { names: steps }))) process.exit(1)
  const child = spawn(process.execPath, [...nodeFlags, file, ...args], {
    cwd: ROOT,
    stdio: 'inherit',
  })
  // Ctrl-C reaches the program directly; wait for it to clean up.
  process.on('SIGINT', () => {})
  process.on('SIGTERM', () => child.kill())
  child.on('exit', (code) => process.exit(code ?? 1))
}

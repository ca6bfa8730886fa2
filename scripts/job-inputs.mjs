// @ts-check
// `node scripts/job-inputs.mjs [--list] <project or file>...` prints a hash of the committed files that a job's result depends on, or lists
// them. A project is one of vitest.config.ts, or a glob of names. .ci/release reuses a pass while the hash stays the same.
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { matchesGlob } from 'node:path'
import { parseArgs } from 'node:util'
import config from '../vitest.config.ts'
import { inputsOf } from './inputs.mjs'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { list: { type: 'boolean' } },
})

/** The mode and hash of each file, by path. */
const committed = new Map(
  execFileSync('git', ['ls-tree', '-rz', 'HEAD'], { encoding: 'utf8' })
    .split('\0')
    .filter(Boolean)
    .map((line) => /** @type {[string, string]} */ (line.split('\t').reverse())),
)
const paths = [...committed.keys()]

/** @param {string} name @returns {string[]} The files that the project loads first, or else the file of that name. */
function entriesOf(name) {
  const projects = config.test.projects.filter(({ test }) => matchesGlob(test.name, name))
  if (projects.length === 0 && !committed.has(name)) throw new Error(`No project or file '${name}'`)
  if (projects.length === 0) return [name]
  return projects.flatMap(({ test: { include, exclude = [], globalSetup, setupFiles } }) => {
    const matches = (path, globs) => globs.some((glob) => matchesGlob(path, glob))
    const tests = paths.filter((path) => matches(path, include) && !matches(path, exclude))
    return [tests, globalSetup, setupFiles].flat()
  })
}

const reporters = config.test.reporters.map((name) => name.replace('./', ''))
const inputs = inputsOf('.', paths, [...positionals.flatMap(entriesOf), ...reporters])
const state = [process.version, ...inputs.map((path) => `${committed.get(path)} ${path}`)]
console.log(values.list ? inputs.join('\n') : hash('sha256', state.join('\n')))

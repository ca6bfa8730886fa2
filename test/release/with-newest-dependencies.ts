// Runs a command in a clone that has the newest versions that the runtime ranges allow.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cloneWorkingTree, run, SHELL } from '../support/programs/packaged.ts'

const clone = mkdtempSync(join(tmpdir(), 'respcast-newest-'))
process.once('exit', () => rmSync(clone, { recursive: true }))
await cloneWorkingTree(clone)
const npm = async (...args) => (await run(clone, 'npm', args, SHELL, 1_500_000)).stdout
const { packages } = JSON.parse(readFileSync(join(clone, 'package-lock.json'), 'utf8'))
const { dependencies } = packages['']
for (const range of Object.values(dependencies)) assert.match(range, /^\^/)

// An application gets neither the overrides nor the locked versions.
await npm('pkg', 'delete', 'overrides')
const runtime = Object.keys(packages)
  .filter((path) => path !== '' && !packages[path].dev)
  .map((path) => path.replace(/.*node_modules\//, ''))
await npm('update', '--no-audit', '--prefer-online', ...runtime)
const outdated = JSON.parse(await npm('query', ':root > .prod:outdated(in-range)'))
assert.deepEqual(
  outdated.filter(({ name }) => name in dependencies),
  [],
)

const [program, ...args] = process.argv.slice(2)
const { status, error } = spawnSync(program, args, { cwd: clone, env: SHELL, stdio: 'inherit' })
if (error) throw error
process.exitCode = status ?? 1

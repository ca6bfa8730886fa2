// @ts-check
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'

/**
 * A part of the build. Paths are files or folders, relative to the root.
 *
 * @typedef {object} Step
 * @property {string} name
 * @property {readonly string[]} [after] Steps that run first. Their inputs count as inputs of this step.
 * @property {readonly string[]} inputs Sources and configuration.
 * @property {readonly string[]} outputs Deleted before the step runs, so that a deleted source leaves nothing behind.
 * @property {readonly (readonly string[])[]} commands Arguments of `node`, run in order.
 */

/**
 * Runs the stale steps, independent ones in parallel. A step is fresh if it last succeeded with the same inputs, and the files that it
 * wrote still exist. All output goes to standard error, because programs parse the output of `npm pack`.
 *
 * @param {string} root
 * @param {readonly Step[]} steps
 * @param {{ names?: readonly string[], force?: boolean, quiet?: boolean }} [options] `names` selects steps, with those that they need; all by default.
 *   `force` also runs fresh steps. `quiet` prints a step's standard output only if it fails, and no progress. Warnings always show.
 * @returns {Promise<boolean>} False if a step failed or a name is unknown. No step is still running.
 */
export async function runSteps(
  root,
  steps,
  { names = steps.map(({ name }) => name), force = false, quiet = false } = {},
) {
  /** @type {Map<string, Promise<string | undefined>>} */
  const started = new Map()

  /** @param {string} name */
  function ensure(name) {
    const result = started.get(name) ?? update(name)
    started.set(name, result)
    return result
  }

  /**
   * @param {string} name
   * @returns {Promise<string | undefined>} The hash of the step's inputs; undefined if it failed.
   */
  async function update(name) {
    const step = steps.find((each) => each.name === name)
    if (step === undefined) {
      console.error(
        `unknown build step '${name}'; use ${steps.map((each) => each.name).join(', ')}`,
      )
      return undefined
    }
    const earlier = await Promise.all((step.after ?? []).map(ensure))
    if (earlier.includes(undefined)) return undefined
    // Hashed before the run, so that an edit during the run makes the step stale.
    const hash = hashFiles(root, filesIn(root, step.inputs), earlier.join())
    const stamp = join(root, 'dist/.stamps', name)
    if (!force && isFresh(root, stamp, hash)) return hash
    rmSync(stamp, { force: true })
    if (!(await run(root, step, quiet))) return undefined
    mkdirSync(dirname(stamp), { recursive: true })
    writeFileSync(stamp, [hash, ...filesIn(root, step.outputs)].join('\n'))
    return hash
  }

  return !(await Promise.all(names.map(ensure))).includes(undefined)
}

/**
 * @param {string} root
 * @param {Step} step
 * @param {boolean} quiet
 */
async function run(root, { name, outputs, commands }, quiet) {
  let held = ''
  if (!quiet) console.error(`building ${name} ...`)
  for (const path of outputs) rmSync(join(root, path), { recursive: true, force: true })
  for (const args of commands) {
    // Vite would make a development build under the NODE_ENV of a test runner.
    const env = { ...process.env, NODE_ENV: 'production' }
    const child = spawn(process.execPath, args, {
      cwd: root,
      env,
      stdio: ['ignore', quiet ? 'pipe' : 2, 2],
    })
    child.stdout?.setEncoding('utf8').on('data', (text) => (held += text))
    const [code, signal] = await once(child, 'close')
    if (code !== 0) {
      console.error(`${held}building ${name} failed (${signal ?? `exit code ${code}`})`)
      return false
    }
  }
  return true
}

/**
 * @param {string} root
 * @param {string} stamp A file with the hash of the inputs, then one output file per line.
 * @param {string} hash
 */
function isFresh(root, stamp, hash) {
  if (!existsSync(stamp)) return false
  const [built, ...files] = readFileSync(stamp, 'utf8').split('\n')
  return built === hash && files.every((file) => existsSync(join(root, file)))
}

/**
 * @param {string} root
 * @param {readonly string[]} files
 * @param {string} seed
 */
function hashFiles(root, files, seed) {
  const hash = createHash('sha256').update(seed)
  for (const file of files) {
    const content = readFileSync(join(root, file))
    hash.update(`${file}\0${content.length}\0`).update(content)
  }
  return hash.digest('hex')
}

/**
 * Lists the files at or below some paths. It skips missing paths, and the caches that tools keep in `node_modules`.
 *
 * @param {string} root
 * @param {readonly string[]} paths
 * @returns {string[]}
 */
export function filesIn(root, paths) {
  return paths.flatMap((path) => {
    const stats = statSync(join(root, path), { throwIfNoEntry: false })
    if (!stats?.isDirectory()) return stats ? [path] : []
    const names = readdirSync(join(root, path)).filter((name) => name !== 'node_modules')
    return filesIn(
      root,
      names.toSorted().map((name) => `${path}/${name}`),
    )
  })
}

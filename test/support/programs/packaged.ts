import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { ROOT } from '../process.ts'

/** The end of a program that went well. */
interface Output {
  readonly stdout: string
  readonly stderr: string
}

/** Runs a program in a folder. @throws With everything that it wrote, if it fails. */
export async function run(
  cwd: string,
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
  timeoutMs = 240_000,
): Promise<Output> {
  const options = { cwd, env, timeout: timeoutMs, maxBuffer: 16 * 1024 * 1024 }
  try {
    return await promisify(execFile)(program, args, options)
  } catch (error) {
    const { stdout, stderr } = error as Output
    throw new Error(`${program} ${args.join(' ')}\n${stdout}\n${stderr}`, { cause: error })
  }
}

/** A user's shell: without the variables and the `node_modules/.bin` that npm adds for this run. */
export const SHELL: NodeJS.ProcessEnv = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) =>
        !/^(npm_(package|lifecycle|command|config_local_prefix|config_loglevel)|INIT_CWD|NODE_ENV)/.test(
          name,
        ),
    ),
  ),
  PATH: (process.env['PATH'] ?? '')
    .split(delimiter)
    .filter((folder) => !folder.endsWith(join('node_modules', '.bin')))
    .join(delimiter),
}

/** Commits the working tree, including uncommitted changes, to a new repository. @returns Its URL for npm. */
export async function commitWorkingTree(repository: string): Promise<string> {
  await run(repository, 'git', ['init', '--quiet', '--bare'])
  const git = [`--git-dir=${repository}`, `--work-tree=${ROOT}`]
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com']
  await run(ROOT, 'git', [...git, 'add', '--all'])
  await run(ROOT, 'git', [...git, ...author, 'commit', '--no-gpg-sign', '--message', 'Snapshot'])
  return `git+${pathToFileURL(repository).href}`
}

/** Makes an empty folder a fresh clone of the working tree, including uncommitted changes. */
export async function cloneWorkingTree(folder: string): Promise<void> {
  const repository = mkdtempSync(join(tmpdir(), 'respcast-snapshot-'))
  try {
    await commitWorkingTree(repository)
    await run(folder, 'git', ['clone', '--quiet', repository, '.'])
  } finally {
    rmSync(repository, { recursive: true })
  }
}

/** `name@version` of a development dependency of this project. */
export function pinned(...names: readonly string[]): string[] {
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
    devDependencies: Record<string, string>
  }
  return names.map((name) => `${name}@${manifest.devDependencies[name] ?? ''}`)
}

/**
 * A page's program: it shares its connection, and shows the last message of the channel `news` as its title.
 *
 * @param tabsWorker Address of the worker, where the bundler does not emit it.
 */
export function pageProgram(library: string, tabsWorker?: string): string {
  return `
    import { connect } from '${library}'
    const client = connect(new URLSearchParams(location.search).get('server'), {
      share: 'tabs',
      tabsWorker: ${JSON.stringify(tabsWorker)},
      codec: 'text',
      token: async () => (await fetch('/token')).text(),
    })
    client.subscribe('news', ({ data }) => { document.title = data })
  `
}

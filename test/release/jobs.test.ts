import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import config from '../../vitest.config.ts'
import { folderWith } from '../support/folder.ts'
import { ROOT } from '../support/process.ts'

const JOBS = `source .ci/jobs
job first 'echo " Tests  2 passed (2)"; eval "$FIRST"; true'
job second 'echo " Tests  3 passed (3)"'
optional_job extra true
passes=$(passes_of_commit)
run_jobs "$@"`

function repository() {
  const cwd = folderWith({ release: JOBS })
  for (const path of ['.ci', 'package.json'])
    cpSync(join(ROOT, path), join(cwd, path), { recursive: true })
  mkdirSync(join(cwd, 'node_modules'))
  writeFileSync(join(cwd, 'node_modules/.package-lock.json'), '')
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com']
  const git = (...args) => execFileSync('git', [...author, ...args], { cwd, stdio: 'pipe' })
  const commit = () => git('commit', '--allow-empty', '--no-gpg-sign', '--message', 'Test')
  git('init')
  git('add', '--all')
  commit()
  function release(args = [], FIRST = '') {
    const env = { ...process.env, FIRST }
    const { status, stdout, stderr } = spawnSync('bash', ['release', ...args], {
      cwd,
      env,
      encoding: 'utf8',
    })
    return {
      status,
      stdout,
      stderr,
      ran: stdout.match(/(?<=^== ).*/gm) ?? [],
      last: stdout.split('\n').at(-2),
    }
  }
  return { git, commit, release }
}

test('a run continues after a failure, and the next one repeats only that job', () => {
  const { release } = repository()
  expect(release([], 'false')).toMatchObject({
    status: 1,
    ran: ['first', 'second'],
    last: '5 passed, 1 failed',
  })
  expect(release()).toMatchObject({ status: 0, ran: ['first'], last: '5 passed, 0 failed' })
  expect(release()).toMatchObject({ status: 0, ran: [], last: '5 passed, 0 failed' })
})

test('a run names its failed tests again after the last job', () => {
  const { stdout } = repository().release(
    [],
    String.raw`printf '\033[41m FAIL \033[49m a.test.ts > adds\n'; false`,
  )
  expect(stdout.split('== second')[1]).toContain('\n FAIL  a.test.ts > adds\n')
})

test('a pass holds only for its commit, without changes before or during the job', () => {
  const { release, git, commit } = repository()
  release([], 'touch edited')
  git('clean', '--force')
  expect(release().ran).toEqual(['first', 'second'])
  commit()
  expect(release().ran).toEqual(['first', 'second'])
  git('rm', '.ci/install')
  expect(release().ran).toEqual(['first', 'second'])
})

test('a named job always runs, and its failure replaces its pass', () => {
  const { release } = repository()
  release()
  expect(release(['first', 'extra'], 'false')).toMatchObject({ status: 1, ran: ['first', 'extra'] })
  expect(release().ran).toEqual(['first'])
})

test('an unknown job is an error before any job runs', () => {
  expect(repository().release(['first', 'frist'])).toMatchObject({
    status: 2,
    ran: [],
    stderr: "Unknown job 'frist'. The jobs are: first second extra\n",
  })
})

test('every project of the release tier has a job', () => {
  const jobs = ['run', 'release'].flatMap((script) =>
    execFileSync(join(ROOT, '.ci', script), ['--list'], { encoding: 'utf8' }).split('\n'),
  )
  const projects = config.test.projects.flatMap(
    (each) => /^release:(.*)/.exec(each.test.name)?.[1] ?? [],
  )
  expect(jobs).toEqual(expect.arrayContaining(projects))
})

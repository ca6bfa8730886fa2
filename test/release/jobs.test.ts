import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import config from '../../vitest.config.ts'
import { folderWith } from '../support/folder.ts'
import { ROOT } from '../support/process.ts'

const JOBS = `source .ci/jobs
job first 'echo " Tests  2 passed (2)"; eval "$FIRST"; true'
job second 'echo " Tests  3 passed (3)"'
optional_job extra true
inputs_of() { git rev-parse "HEAD:$1"; }
passes=.git/passed-jobs
run_jobs "$@"`

function repository(jobs = JOBS) {
  const cwd = folderWith({ release: jobs, first: '', second: '', extra: '' })
  for (const path of ['.ci', '.gitignore', 'package.json'])
    cpSync(join(ROOT, path), join(cwd, path), { recursive: true })
  mkdirSync(join(cwd, 'node_modules'))
  writeFileSync(join(cwd, 'node_modules/.package-lock.json'), '')
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com']
  const git = (...args) => execFileSync('git', [...author, ...args], { cwd, stdio: 'pipe' })
  function commit(file) {
    appendFileSync(join(cwd, file), 'edited')
    git('add', '--all')
    git('commit', '--no-gpg-sign', '--message', 'Test')
  }
  git('init')
  commit('other')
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

test('a pass holds until an input of its job changes, and needs a commit without changes before or during the job', () => {
  const { release, git, commit } = repository()
  release([], 'touch edited')
  git('clean', '--force')
  expect(release().ran).toEqual(['first', 'second'])
  commit('other')
  expect(release().ran).toEqual([])
  commit('second')
  expect(release().ran).toEqual(['second'])
  git('rm', '.ci/install')
  expect(release().ran).toEqual(['first', 'second'])
})

test('a background job runs beside the next, and its failure counts', () => {
  const { release } = repository(`source .ci/jobs
    background_job waits 'until [ -e done ]; do sleep 0.1; done; false'
    job computes 'touch done'
    run_jobs "$@"`)
  expect(release()).toMatchObject({
    status: 1,
    ran: ['computes', 'waits'],
    last: '1 passed, 1 failed',
  })
})

test('a run lists its slowest test files', () => {
  const { stdout } = repository().release(
    [],
    String.raw`printf '9.5 quick.test.ts\n30.1 slow.test.ts\n' >"$RESPCAST_TEST_TIMES"`,
  )
  expect(stdout).toMatch(/ 30 s +slow.test.ts\n +9 s +quick.test.ts\n/)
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

test('a page or a test is an input only of the jobs that read it', () => {
  const inputs = (...names) =>
    execFileSync(process.execPath, ['scripts/job-inputs.mjs', '--list', ...names], {
      cwd: ROOT,
      encoding: 'utf8',
    }).split('\n')
  const [page, ownTest] = ['docs/operate/operations.md', 'test/release/access/zsh.test.ts']
  expect(inputs('release:access')).toEqual(
    expect.arrayContaining([page, ownTest, 'server/main.ts', 'test/support/prepare-tier.ts']),
  )
  expect(inputs('release:properties').filter((path) => [page, ownTest].includes(path))).toEqual([])
})

import { appendFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseEnv } from 'node:util'
import { expect, test } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'
import { argvOf } from '../../support/core/settings.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { commandHere, respcast } from '../../support/process.ts'
import { run } from '../../support/programs/packaged.ts'
import { opener } from '../../support/wire/opened.ts'

const open = opener()
const FLAGS = ['--history', 'room:*', '--hook', 'room:*', 'http://127.0.0.1:1/']

function addFiles(cwd: string, files: Record<string, string>): string {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true })
    writeFileSync(join(cwd, name), text)
  }
  return cwd
}

/** Without the settings of whoever runs the tests. */
const git = (cwd: string, ...args: string[]) =>
  run(cwd, 'git', args, { PATH: process.env['PATH'], GIT_CONFIG_NOSYSTEM: '1' })

async function added(cwd: string): Promise<string[]> {
  await git(cwd, 'init', '--quiet')
  await git(cwd, 'add', '-A')
  return (await git(cwd, 'ls-files')).stdout.trim().split('\n')
}

/** Leaves the state of a server, and the files that only a crash, a rotation or more workers leave. */
async function addState(cwd: string): Promise<void> {
  const port = String(await freePort())
  const ports = argvOf({ port: '0', 'admin-port': '0', 'http-port': port })
  const server = respcast(open, ['respcast.conf', ...ports], { cwd })
  await server.says('ready to accept connections')
  const env = parseEnv(readFileSync(join(cwd, 'backend.env'), 'utf8'))
  const backend = createBackend({ env, url: `http://127.0.0.1:${port}`, timeoutMs: 60_000 })
  await backend.publish('room:1', 'kept')
  await backend.ban('mallory')
  await backend.eraseHistory('room:2')
  server.child.kill('SIGINT')
  await server.ended
  expect(readdirSync(cwd)).toEqual(
    expect.arrayContaining(['token.log', 'token-audit.log', 'history.snapshot']),
  )
  const rare = `token.log.tmp-0a token-audit.log.1 token-audit.admin.log history.snapshot.unused-1
    admin-password users.acl.0a.bak 1/token.log 12/token-audit.log 12/respcast.lock.3`
  addFiles(cwd, Object.fromEntries(rare.split(/\s+/).map((name) => [name, ''])))
}

test("git takes only the configuration and the user's files from a folder that init has created", async () => {
  const cwd = folderWith({ 'app.js': '' })
  expect(await commandHere(['init', 'a/b', ...FLAGS], cwd)).toMatchObject({ code: 0, errors: '' })
  await addState(addFiles(join(cwd, 'a/b'), { Dockerfile: '' }))
  expect(await added(cwd)).toEqual([
    'a/b/.gitignore',
    'a/b/Dockerfile',
    'a/b/respcast.conf',
    'app.js',
  ])
})

test("in a folder that existed, init prints ignore rules that spare the user's files", async () => {
  const own = ['1/page.html', 'test/jwt-secret', 'test/token.log', 'token.login.js']
  const cwd = addFiles(folderWith(), Object.fromEntries(own.map((name) => [name, ''])))
  await git(cwd, 'init', '--quiet')
  const { code, errors } = await commandHere(['init', ...FLAGS], cwd)
  expect([code, readdirSync(cwd).includes('.gitignore')]).toEqual([0, false])
  writeFileSync(join(cwd, '.gitignore'), errors.match(/^\/.*/gm).join('\n'))
  await addState(cwd)
  expect(await added(cwd)).toEqual(['.gitignore', 'respcast.conf', ...own].toSorted())
})

test.each([
  ['a repository', true],
  ['a folder that is no repository yet', false],
])("the user's .gitignore in %s stays, and init prints what it lacks", async (_, isRepository) => {
  const text = '/jwt-secret\n*.env\n'
  const cwd = folderWith({ '.gitignore': text })
  if (isRepository) await git(cwd, 'init', '--quiet')
  const { code, output, errors } = await commandHere(['init', ...FLAGS], cwd)
  expect([code, readFileSync(join(cwd, '.gitignore'), 'utf8')]).toEqual([0, text])
  expect(output).not.toContain('.gitignore')
  const lines = errors.match(/^\/.*/gm)
  expect(lines).not.toContain('/jwt-secret')
  expect(lines.includes('/backend.env')).toBe(!isRepository)
  appendFileSync(join(cwd, '.gitignore'), lines.join('\n'))
  await addState(cwd)
  expect(await added(cwd)).toEqual(['.gitignore', 'respcast.conf'])
})

test('init does not warn where git ignores the whole folder', async () => {
  const cwd = addFiles(folderWith(), { '.gitignore': 'live\n', 'live/.gitignore': '' })
  await git(cwd, 'init', '--quiet')
  expect(await commandHere(['init', 'live'], cwd)).toMatchObject({ code: 0, errors: '' })
})

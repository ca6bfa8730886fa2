import { cpSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { attach } from '../../../../server/index.ts'
import { defineChannels } from '../../../../server/backend/index.ts'
import { listeningServer, workingFolder } from '../../../support/application/attached.ts'
import { folderWith } from '../../../support/folder.ts'

const channels = defineChannels({ news: { subscribe: () => true } })
const filesIn = (dir, pattern) =>
  readdirSync(dir)
    .filter((name) => pattern.test(name))
    .map((name) => join(dir, name))

async function run(directives, use) {
  const respcast = await attach(await listeningServer(), { channels, directives })
  return use(respcast).finally(() => respcast.close())
}

const mint = (directives) => run(directives, ({ token }) => token('ann', { subscribe: ['news'] }))
const works = (directives, token) =>
  run(directives, async ({ explain }) => (await explain({ token, channel: 'news' })).allowed)

test.each([{}, { 'http-bind': '127.0.0.1' }])(
  'tokens outlast restarts, by a file for the owner only (%j)',
  async (more) => {
    const directives = { dir: folderWith({}), ...more }
    const token = await mint(directives)
    for (const _ of [1, 2, 3]) expect(await works(directives, token)).toBe(true)
    const modes = filesIn(directives.dir, /secret/).map((path) => statSync(path).mode & 0o777)
    expect(modes).toEqual([process.platform === 'win32' ? 0o666 : 0o600])
  },
)

test.each([
  ['the revocations are gone', (dir) => filesIn(dir, /\.log$/).forEach((path) => rmSync(path))],
  ['its file is empty', (dir) => writeFileSync(filesIn(dir, /secret/)[0], '')],
  [
    'the folder is a copy',
    (dir, copy = folderWith({})) => (cpSync(dir, copy, { recursive: true }), copy),
  ],
])('there is a new secret if %s', async (_name, change) => {
  const first = folderWith({})
  const token = await mint({ dir: first })
  const dir = change(first) ?? first
  expect([await works({ dir }, token), await works({ dir }, await mint({ dir }))]).toEqual([
    false,
    true,
  ])
})

test('there is a new secret if a lost token log is replaced from the default folder', async () => {
  workingFolder()
  await mint({})
  const dir = folderWith({})
  const token = await mint({ dir })
  rmSync(join(dir, 'token.log'))
  expect(await works({ dir }, token)).toBe(false)
})

test.each([{ 'token-log-file': '' }, { 'jwt-secret': 'x'.repeat(32) }])(
  'no secret is stored with %j',
  async (more) => {
    const dir = folderWith({})
    await mint({ dir, ...more })
    expect(filesIn(dir, /secret/)).toEqual([])
  },
)

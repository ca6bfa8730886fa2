import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { afterEach, expect, test, vi } from 'vitest'
import { readOptions } from '../../../../../server/host/cli/starter/options.ts'
import { parse } from '../../../../../server/host/cli/syntax/parse.ts'
import { INIT } from '../../../../../server/host/cli/syntax/table.ts'
import { loadConfig } from '../../../../../server/foundation/config/load.ts'
import { Config } from '../../../../../server/foundation/config/store.ts'
import { folderWith } from '../../../../support/folder.ts'
import { commandHere } from '../../../../support/process.ts'

afterEach(() => vi.unstubAllEnvs())

const HOOK = 'https://app.example/hook?next=http://a,b'
const FACTS = [
  '--channels',
  'org:*,answer:*',
  '--origin=https://app.example',
  '--history',
  'org:*, answer:* count 500',
  '--presence',
  'org:*',
  '--hook',
  'org:*',
  HOOK,
]

/** As `docker run --env-file` reads them. */
const withQuotes = (text) =>
  Object.fromEntries(
    text
      .trim()
      .split('\n')
      .map((line) => /(\w+)=(.*)/.exec(line).slice(1)),
  )

test.each([
  ['files', undefined],
  ['variables', parseEnv],
  ['variables that keep their quotes', withQuotes],
])('the facts reach the server through %s', async (_form, read) => {
  const cwd = folderWith()
  const { output } = await commandHere(['init', ...FACTS, ...(read ? ['--env'] : [])], cwd)
  const env = read ? { ...read(output), REDIS_URL: 'redis://127.0.0.1:1' } : {}
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  const source = read ? '--platform' : 'respcast.conf'
  const config = new Config(loadConfig({ argv: [source], env, cwd }))
  expect(Object.fromEntries(config.get(['history', 'presence', 'ws-allowed-origins']))).toEqual({
    history: 'org:* sender yes\nanswer:* count 500 sender yes',
    presence: 'org:*',
    'ws-allowed-origins': 'https://app.example',
  })
  expect(config.lines('publish-hook')).toEqual([['org:*', HOOK]])
  expect(
    await commandHere(['--check', '--strict', source, '--maxclients', '10'], cwd),
  ).toMatchObject({ code: 0, errors: '' })
  const mint = (channel) =>
    commandHere(['token', 'mint', source, '--sub', '42', '--channel', channel], cwd)
  expect(await mint('org:12:orders')).toMatchObject({ code: 0, errors: '' })
  expect((await mint('room:7')).errors).toContain('ceiling')
  const text = (name) => readFileSync(join(cwd, name), 'utf8')
  if (read) expect(readdirSync(cwd)).toEqual([])
  else expect(text('backend.env')).toContain(`RESPCAST_HOOK_SECRET=${text('hook-secret')}`)
})

test('--env alone prints four variables', async () => {
  const { output } = await commandHere(['init', '--env'])
  expect(Object.keys(withQuotes(output))).toEqual([
    'RESPCAST_JWT_SECRET',
    'RESPCAST_PASSWORD',
    'RESPCAST_ORIGINS',
    'RESPCAST_CHANNELS',
  ])
})

test.each([
  [['--presence'], { presence: ['a:*', 'b'] }],
  [['--presence', 'a:1', '--presence=b'], { presence: ['a:1', 'b'] }],
  [['--history', 'a:* SENDER no count 5'], { history: ['a:* SENDER no count 5'] }],
  [['--hook', HOOK], { 'publish-hook': [`* ${HOOK}`] }],
  [['--hook', `a:*,b=${HOOK}`], { 'publish-hook': [`a:* ${HOOK}`, `b ${HOOK}`] }],
])('%j gives %j', (args, rules) => {
  expect(readOptions(parse(INIT, ['--channels', 'a:*,b', ...args]))).toMatchObject({ rules })
})

test.each([
  [['--channels'], /requires a value/],
  [['--channels', 'a:*', 'folder'], /folder comes first/],
  [['--origin', 'app.example'], /no scheme/],
  [['--history', 'org:*'], /Add it to --channels/],
  [['--history', 'room:* count lots'], /^--history: /],
  [['--presence', 'room:*\nport 1'], /control characters/],
  [['--hook', 'room:*'], /^--hook: /],
  [['--hook', `room:{id}=${HOOK}`], /is a template/],
  [['folder', '--env'], /no folder/],
])('%j is rejected', async (args, reason) => {
  const { errors } = await commandHere(['init', ...args])
  expect(errors.replace('respcast init: ', '')).toMatch(reason)
})

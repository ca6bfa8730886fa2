import { afterEach, describe, expect, test, vi } from 'vitest'
import { check } from '../../../../../server/host/cli/check.ts'
import { serve } from '../../../../../server/host/cli/serve.ts'
import { folderWith } from '../../../../support/folder.ts'
import { VARIABLES } from '../../../../support/platform/variables.ts'
import { runHere } from '../../../../support/process.ts'

afterEach(() => vi.unstubAllEnvs())

/** Each is found at another stage of a start. */
const MISTAKES = [
  ['RESPCAST_CONF_HISTROY', 'room:*'],
  ['RESPCAST_CONF_MAXCLIENTS', 'many'],
  ['RESPCAST_CONF_PRESENCE', '"room:*'],
  ['RESPCAST_ORIGINS', 'app.example'],
  ['RESPCAST_PASSWORD', 'canary'],
  ['RESPCAST_CONF_ADMIN_PORT', '8080'],
  ['RESPCAST_CONF_LOGFILE', 'missing/log'],
  ['REDIS_URL', 'redis://default:canary@127.0.0.1:port'],
  ['RESPCAST_CONF_JWT_SECRET', 'canary'],
  ['RESPCAST_HOOK_SECRET', 'canary'],
  ['RESPCAST_CONF_USER', 'worker on canary'],
  ['RESPCAST_CONF_WS_PATH', '/events'],
]

async function linesOf(run, mistakes) {
  for (const [name, value] of [
    ...Object.entries({ ...VARIABLES, REDIS_URL: 'redis://127.0.0.1:1' }),
    ...mistakes,
  ])
    vi.stubEnv(name, value)
  const args = [
    '--platform',
    '--http-bind',
    '127.0.0.1',
    '--http-port',
    '8080',
    '--loglevel',
    'nothing',
  ]
  const { message } = await runHere(folderWith(), () => run(args)).catch((error) => error)
  expect(message).not.toContain('canary')
  return message.split('\n')
}

test.each(MISTAKES)('%s=%s alone gives one line that names it', async (name, value) => {
  expect(await linesOf(check, [[name, value]])).toEqual([expect.stringContaining(name)])
})

describe.each([
  ['--check', check],
  ['a start', serve],
])('%s', (_name, run) => {
  test.each([0, 5, 7])('reports all mistakes at once, from stage %i on', async (first) => {
    const mistakes = MISTAKES.slice(first)
    const [heading, ...lines] = await linesOf(run, mistakes)
    expect(lines.map((line) => /environment (\w+)/.exec(line)?.[1]).toSorted()).toEqual(
      mistakes.map(([name]) => `${name}`).toSorted(),
    )
    expect(heading).toBe(`the configuration has ${mistakes.length} mistakes:`)
  })
})

test.each([
  ['RESPCAST_CONF_ACLFILE', 'missing'],
  ['RESPCAST_CONF_JWT_CEILING', 'missing'],
  ['RESPCAST_CONF_TOKEN_LOG_FILE', 'missing/log'],
  ['RESPCAST_CONF_PUBLISH_HOOK_SECRET_FILE', 'missing'],
  ['RESPCAST_CONF_ISSUER', 'shop issuer https://shop.example'],
])('the error of a subsystem names %s', async (name, value) => {
  expect((await linesOf(check, [[name, value]])).join()).toContain(`environment ${name}`)
})

test('a path that spells a directive does not blame its variable', async () => {
  const mistakes = [
    ['RESPCAST_CONF_LOGFILE', 'missing; jwt-leeway/log'],
    ['RESPCAST_CONF_JWT_LEEWAY', '5'],
  ]
  expect(await linesOf(check, mistakes)).toEqual([expect.not.stringContaining('JWT_LEEWAY')])
})

test('each wrong user is reported', async () => {
  expect(await linesOf(check, [['RESPCAST_CONF_USER', 'a +nope\nb +neither']])).toHaveLength(3)
})

test('listeners may have the same port at different addresses', async () => {
  const args = ['--admin-port', '8080', '--admin-bind', '127.0.0.2']
  expect(await runHere(folderWith(), () => check(args))).toMatchObject({ code: 0 })
})

test.each([
  ['a key file', '-----BEGIN PRIVATE KEY-----\ncanary\n'],
  ['twenty mistakes', `${'prot 1\n'.repeat(20)}canary\n`],
])('the reading stops at %s', async (_what, text) => {
  const checked = runHere(folderWith({ 'a.conf': text }), () => check(['a.conf']))
  await expect(checked).rejects.toThrow(/^(?!.*canary).*a.conf:1: /s)
})

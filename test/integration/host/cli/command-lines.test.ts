// Scripts depend on these meanings and exit codes, including the differences between commands.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeJwt } from 'jose'
import { afterEach, expect, test, vi } from 'vitest'
import { RespcastError } from '../../../../server/foundation/base/errors.ts'
import { splitWords } from '../../../../shared/base/words.ts'
import { folderWith } from '../../../support/folder.ts'
import { VARIABLES } from '../../../support/platform/variables.ts'
import { commandHere } from '../../../support/process.ts'

afterEach(() => vi.unstubAllEnvs())

const ISSUER = `dir .\njwt-issuer app\njwt-audience chat\njwt-secret ${'0123456789abcdef'.repeat(3)}\n`
const FILES = {
  'a.conf': ISSUER,
  'user.conf': 'upstream-user file\n',
  '-b.conf': ISSUER,
  'open.conf': 'bind 0.0.0.0\nprotected-mode no\n',
}

/** Ends as `main.ts` does. */
async function run(line: string, cwd = folderWith(FILES)) {
  try {
    return await commandHere(splitWords(line) ?? [], cwd)
  } catch (error) {
    if (!(error instanceof RespcastError)) throw error
    return { code: 1, output: '', errors: error.message }
  }
}

test.each([
  ['', undefined, 'gateways'],
  ['user.conf', undefined, 'file'],
  ['user.conf', 'variable', 'variable'],
  ['user.conf --upstream-user flag', 'variable', 'flag'],
  ['--upstream-user a --upstream-user=b', undefined, 'b'],
  ['--upstream-user=--a=b', undefined, '--a=b'],
  ['--upstream-user -a-b --bind 127.0.0.1 -::1', undefined, '-a-b'],
  ['--UPSTREAM-User Ab', undefined, 'Ab'],
  ['user.conf --upstream-user=', undefined, 'gateways'],
  ['user.conf --upstream-user ""', undefined, 'gateways'],
  ['-b.conf', undefined, 'gateways'],
])('upstream-user %s, with the variable %s, configures %s', async (line, variable, user) => {
  if (variable) vi.stubEnv('RESPCAST_CONF_UPSTREAM_USER', variable)
  expect((await run(`upstream-user ${line}`)).output.split(' ')[2]).toBe(user)
})

test.each([
  ['--sub 1', { iss: 'respcast-dev', sub: '1' }],
  ['a.conf --sub=2', { iss: 'app', aud: 'chat', sub: '2' }],
  ['./-b.conf --sub -1', { iss: 'app', sub: '-1' }],
  ['a.conf --sub=--ttl', { sub: '--ttl' }],
  ['a.conf --sub=-- --jti -h', { sub: '--', jti: '-h' }],
  ['a.conf --sub -a-b --jti=--c=d', { sub: '-a-b', jti: '--c=d' }],
  ['a.conf --sub 1 --claim=a=1 --claim b=\'"x=y"\' --claim a=2', { a: 2, b: 'x=y' }],
  [
    'a.conf --channel a --sub 1 --channel=b --deny c --role role:r --group h',
    { respcast: { channels: ['a', 'b'], deny: ['c'], roles: ['r'], group: 'h' } },
  ],
])('token mint %s signs %j', async (line, claims) => {
  expect(decodeJwt((await run(`token mint ${line}`)).output.trim())).toMatchObject(claims)
})

test.each(['--platform --sub 1', '--sub 1 --platform', '--platform ./-b.conf --sub 1'])(
  'token mint %s uses the variables of the platform',
  async (line) => {
    for (const [name, value] of Object.entries(VARIABLES)) vi.stubEnv(name, value)
    const { output } = await run(`token mint ${line}`, folderWith({ '-b.conf': '' }))
    expect(decodeJwt(output.trim())).toMatchObject({ iss: 'respcast', sub: '1' })
  },
)

test.each([
  ['verify TOKEN a.conf', 0],
  ['verify a.conf TOKEN', 0],
  ['verify TOKEN a.conf --jwt-audience other chat', 0],
  ['verify TOKEN a.conf --jwt-audience=other', 1],
  ['verify TOKEN a.conf -- PING', 1],
  ['explain TOKEN a.conf --', 0],
  ['explain a.conf TOKEN --bind 127.0.0.1 -::1 -- publish --help --', 0],
  ['explain TOKEN a.conf -- subscribe other', 1],
])('token %s exits with %i', async (line, code) => {
  const token = (await run('token mint a.conf --sub 1 --channel=--help')).output.trim()
  const outcome = await run(`token ${line.replace('TOKEN', token)}`)
  expect(outcome).toMatchObject({ code, output: expect.not.stringContaining('Usage') })
})

test.each([
  ['', '.', ['jwt-issuer respcast']],
  ['sub --issuer=b --audience -c-d', 'sub', ['jwt-issuer b', 'jwt-audience -c-d']],
  ['"" --issuer=--a', '.', ['jwt-issuer --a']],
  ['--channels a --channels=b --presence --history', '.', ['presence a', 'history b sender yes']],
  [
    '--history room:* count 5 --presence=',
    '.',
    ['history room:* count 5 sender yes', 'presence room:*'],
  ],
  ['--hook=room:* https://a.example/?b=c', '.', ['publish-hook room:* https://a.example/?b=c']],
  [
    '--origin https://a.example https://b.example --origin=https://c.example',
    '.',
    ['ws-allowed-origins https://a.example https://b.example https://c.example'],
  ],
])('init %s writes to %s', async (line, folder, lines) => {
  const cwd = folderWith()
  await run(`init ${line}`, cwd)
  const text = readFileSync(join(cwd, folder, 'respcast.conf'), 'utf8')
  expect(text.split('\n')).toEqual(expect.arrayContaining(lines))
})

test.each([
  ['version extra --flag', /^respcast \d/],
  ['-v', /^respcast \d/],
  ['man extra --flag', /^\.TH/],
  ['completion bash extra --flag', /^_respcast/],
  ['init --env=', /^RESPCAST_JWT_SECRET=/],
  ['--check open.conf', /is valid/],
  ['--check a.conf --bind 127.0.0.1 -::1 --port=1', /is valid/],
  ['-h', /^Respcast/],
  ['help nosuch', /^Respcast/],
  ['help serve', /^Respcast/],
  ['help ban --help', /^Respcast/],
  ['--help ban', /^Usage: respcast ban/],
  ['help removeMember', /^Usage: respcast remove-member/],
  ['help --check', /^Usage: respcast --check/],
  ['version --help', /^Usage: respcast version/],
  ['init -h', /^Usage: respcast init/],
  ['init --nosuch --help', /^Usage: respcast init/],
  ['token -h', /^Usage: respcast token/],
  ['token nosuch --help', /^Usage: respcast token/],
  ['token mint --sub --help', /^Usage: respcast token mint/],
  ['ban -h', /^Usage: respcast ban/],
  ['ban 42 --reason --help', /^Usage: respcast ban/],
])('%s succeeds, and writes no file', async (line, output) => {
  const cwd = folderWith(FILES)
  expect(await run(line, cwd)).toMatchObject({ code: 0, output: expect.stringMatching(output) })
  expect(readdirSync(cwd)).toHaveLength(Object.keys(FILES).length)
})

test.each([
  ['--check --strict open.conf', 1, 'warnings treated as errors'],
  ['--check open.conf --strict --strict', 2, '--strict is given twice'],
  ['--check open.conf --port 1 --strict --maxclients 5', 1, 'warnings treated as errors'],
  ['--check a.conf --strict=yes', 1, "unknown directive 'strict'"],
  ['--check a.conf --STRICT', 1, "unknown directive 'STRICT'"],
  ['--check a.conf --prot 1', 1, "Did you mean 'port'?"],
  ['--check a.conf open.conf', 1, 'only one configuration file'],
  ['--check --port 1 a.conf', 1, 'port'],
  ['--check a.conf --', 1, 'unknown directive'],
  ['--check a.conf -h', 1, 'only one configuration file'],
  ['healthcheck --healthz a.conf --admin-port 0', 2, 'the admin listener is disabled'],
  ['healthcheck --admin-port --healthz 0', 2, 'the admin listener is disabled'],
  ['healthcheck --healthz --healthz --admin-port 0', 2, '--healthz is given twice'],
  ['healthcheck --admin-port 0 --nosuch', 1, "unknown directive 'nosuch'"],
  ['upstream-user --version', 1, "unknown directive 'version'"],
  ['completion', 2, 'Usage: respcast completion'],
  ['completion BASH', 2, 'Usage: respcast completion'],
  ['init a b', 2, "'b'"],
  ['init -', 2, 'Usage: respcast init'],
  ['init -x', 2, "unknown option '-x'"],
  ['init --ENV', 2, "unknown option '--ENV'"],
  ['init --port 1', 2, "unknown option '--port'"],
  ['init --issuer a --issuer=b', 2, '--issuer is given twice'],
  ['init --issuer', 2, 'one word each'],
  ['init --issuer a folder', 2, 'one word each'],
  ['init --channels a b', 2, 'folder comes first'],
  ['init --channels --env', 2, '--channels requires a value'],
  ['init --origin=', 2, '--origin requires a value'],
  ['init --env folder', 2, 'no folder'],
  ['token', 2, 'Usage: respcast token'],
  ['token MINT', 2, 'Usage: respcast token'],
  ['token verify', 2, 'Usage: respcast token'],
  ['token mint a.conf', 2, '--sub is required'],
  ['token mint a.conf --sub=', 2, '--sub is required'],
  ['token mint a.conf --sub', 2, '--sub requires a value'],
  ['token mint a.conf --sub --ttl', 2, '--sub requires a value'],
  ['token mint --sub --platform 1', 2, '--sub requires a value'],
  ['token mint a.conf --sub 1 --sub=2', 2, '--sub is given twice'],
  ['token mint -b.conf --sub 1', 2, "unknown option '-b.conf'"],
  ['token mint a.conf --SUB 1', 2, "'--SUB'"],
  ['token mint a.conf --sub 1 --port 1', 2, "'--port'"],
  ['token mint --sub 1 a.conf', 2, 'a.conf'],
  ['token mint nosuch.conf --sub 1', 1, 'nosuch.conf'],
  ['token mint a.conf --sub 1 --iss other', 1, "no issuer 'other'"],
  ['ban', 2, 'missing user'],
  ['ban 42 -h', 2, "unknown option '-h'"],
  ['ban 42 --version', 2, "unknown option '--version'"],
  ['ban 42 --Reason a', 2, "unknown option '--Reason'"],
  ['ban 42 --PORT 1', 2, "unknown option '--PORT'"],
  ['ban 42 --json=', 2, '--json takes no value'],
  ['ban 42 --dry-run --dry-run', 2, '--dry-run is given twice'],
  ['ban 42 --reason --', 2, '--reason requires a value'],
  ['ban 42 --for=1 -- --help', 2, 'not a configuration file'],
  ['publish a b --prot 1', 2, "unknown option '--prot'"],
  ['publish a b --prot=1', 2, "unknown option '--prot=...'"],
  ['bench --clients 0', 2, '--clients'],
  ['doctor --origin', 2, '--origin requires a value'],
])('%s exits with %i', async (line, code, reason) => {
  expect(await run(line)).toEqual({ code, output: '', errors: expect.stringContaining(reason) })
})

test('--json reports a mistake in the arguments as JSON', async () => {
  const { code, output } = await run('ban 42 --nosuch --json')
  expect([code, JSON.parse(output)]).toMatchObject([2, { error: { code: 'BADREQUEST' } }])
})

import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, parse } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { ask } from '../support/ask.ts'
import { folderWith } from '../support/folder.ts'
import { freePort } from '../support/free-port.ts'
import { run } from '../support/packaged.ts'
import { ROOT } from '../support/process.ts'
import { findProgram } from '../support/programs.ts'
import { compile, createApplication } from './support/application.ts'
import { HARNESSES } from './support/program-harness.ts'
import { releases, RELEASES_DIR } from './support/releases.ts'
import { ServerProcess } from './support/server.ts'
import { issuerSecret, mint } from './support/state.ts'
import { IS_CI } from './support/upstream.ts'

const ISSUER = 'https://accounts.example.com'
const SECRET = issuerSecret('default')
const HAS_PYTHON = findProgram('python3') !== undefined || IS_CI

/** The server that the documentation assumes. */
const CONFIGURATION = `
jwt-issuer ${ISSUER}
jwt-audience chat
jwt-secret-file jwt-secret
user role:member off resetchannels +subscribe +psubscribe &news:* &user:{sub}:*
`

const dir = folderWith({ 'respcast.conf': CONFIGURATION, 'jwt-secret': SECRET }, afterAll)
let server: ServerProcess
let env: NodeJS.ProcessEnv

beforeAll(async () => {
  server = await ServerProcess.start({ root: ROOT, dir })
  const grants = { roles: ['member'], channels: ['room:*'] }
  env = {
    PATH: process.env['PATH'],
    RESPCAST_JWT_SECRET: SECRET,
    TOKEN: await mint({ claims: { iss: ISSUER, sub: '42', respcast: grants } }),
    WS_URL: `ws://127.0.0.1:${server.httpPort}/ws`,
  }
  return () => server.stop()
})

/** Wraps a program in its harness. The program itself changes only in its addresses, which become those of this test. */
async function runnable(name: string, program: string): Promise<string> {
  const harness = HARNESSES[name]
  if (harness === undefined) throw new Error(`the program '${name}' has no harness`)
  return [harness.before ?? '', program, harness.after ?? '']
    .join('\n')
    .replaceAll("'/client/client.js'", "'respcast/client'")
    .replaceAll('wss://push.example.com/ws', env['WS_URL'] ?? '')
    .replaceAll('port: 3000', 'port: 0')
    .replaceAll(/\b6380\b/g, String(name === 'embed' ? await freePort() : server.port))
}

async function expectLogin(token: string): Promise<void> {
  const client = await server.connect()
  expect(await ask(client, 'AUTH', 'jwt', token)).toBe('OK')
  expect(await ask(client, 'SUBSCRIBE', 'user:42:inbox')).toEqual(['subscribe', 'user:42:inbox', 1])
}

describe.each(releases())('programs written for $name', (release) => {
  const folder = folderWith({ 'jwt-secret': `${SECRET}\n` }, afterAll)
  const filesIn = (kind: string): string[] => readdirSync(join(RELEASES_DIR, release.name, kind))
  const read = (kind: string, file: string): string =>
    readFileSync(join(RELEASES_DIR, release.name, kind, file), 'utf8')
  const [programs, usages] = [filesIn('programs'), filesIn('usages')]
  const typeErrors: string[] = []

  async function outputOf(file: string): Promise<string> {
    const { name, ext } = parse(file)
    const [program, path] = ext === '.py' ? ['python3', file] : [process.execPath, `out/${name}.js`]
    return (await run(folder, program, [path], env)).stdout.trimEnd()
  }

  beforeAll(async () => {
    createApplication(folder)
    for (const file of programs) {
      writeFileSync(join(folder, file), await runnable(parse(file).name, read('programs', file)))
    }
    for (const file of usages) writeFileSync(join(folder, file), read('usages', file))
    const matching = (pattern: RegExp): string[] =>
      [...programs, ...usages].filter((file) => pattern.test(file))
    // The compiler emits despite type errors, so that the programs still run.
    const report = (error: Error): void => void typeErrors.push(error.message)
    await compile(folder, matching(/\.tsx?$/)).catch(report)
    await compile(folder, matching(/\.jsx?$/), false).catch(report)
  })

  test('compile against the current declarations', () => {
    expect(typeErrors).toEqual([])
  })

  test.for(programs)('the documented program %s runs', async (file, { skip }) => {
    skip(file.endsWith('.py') && !HAS_PYTHON)
    const expected = HARNESSES[parse(file).name]?.output
    const output = await outputOf(file)
    if (expected === 'token') await expectLogin(output)
    else expect(output).toBe(expected)
  })

  test.each(usages)('the API usage %s runs', async (file) => {
    expect(await outputOf(file)).toBe('done')
  })
})

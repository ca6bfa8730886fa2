import { execFile } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { checkConfiguration } from '../../server/host/cli/check.ts'
import { splitWords } from '../../shared/base/words.ts'
import { namedBlock } from '../support/manual/named-blocks.ts'
import { commandHere } from '../support/process.ts'
import { connectRaw, connectWebSocket } from '../support/wire/resp-client.ts'
import type { RawClient } from '../support/wire/resp-client.ts'
import { startServer } from '../support/server.ts'
import type { TestGateway } from '../support/server.ts'

const ROOT = join(import.meta.dirname, '../..')
const PROVIDERS = 'docs/guides/identity-providers.md'
const SECRET = 'a-secret-of-the-manual-with-more-than-32-bytes'

/** The code blocks of a page in one language, in order, from a text on. */
function blocks(page: string, language: string, from = ''): string[] {
  const whole = readFileSync(join(ROOT, page), 'utf8')
  const found = whole.slice(whole.indexOf(from)).matchAll(/^```(\S+)\n(.*?)^```$/gms)
  return [...found].filter(([, name]) => name === language).map(([, , text = '']) => text)
}

/** The one code block that holds a text. */
function block(page: string, language: string, part: string): string {
  const [found, ...more] = blocks(page, language).filter((text) => text.includes(part))
  if (found === undefined || more.length > 0) throw new Error(`not one block with ${part}`)
  return found
}

/** The words after `redis-cli -p 6380`, line by line. */
function commands(text: string): string[][] {
  const lines = text
    .replaceAll('\\\n', ' ')
    .split('\n')
    .filter((line) => line.startsWith('redis-cli -p 6380 '))
  return lines.map((line) => splitWords(line)?.slice(3) ?? [])
}

describe('the manual', () => {
  let folder: string
  let server: TestGateway | undefined
  let terminal: RawClient | undefined

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'respcast-readme-'))
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction')
    writeFileSync(join(folder, 'jwt-secret'), `${SECRET}\n`)
    writeFileSync(join(folder, 'users.acl'), '')
    const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const pem = publicKey.export({ type: 'spki', format: 'pem' })
    writeFileSync(join(folder, 'accounts.pem'), pem)
    const partner = generateKeyPairSync('rsa', { modulusLength: 2048 }).publicKey
    writeFileSync(join(folder, 'partner.pem'), partner.export({ type: 'spki', format: 'pem' }))
  })

  afterAll(() => rmSync(folder, { recursive: true, force: true }))

  afterEach(async () => {
    terminal?.destroy()
    terminal = undefined
    await server?.stop()
    server = undefined
  })

  /** Starts the server of the configuration with a shared secret, and creates the role `member`. */
  async function startConfigured(): Promise<TestGateway> {
    const lines = blocks(PROVIDERS, 'conf')
      .find((text) => text.includes('jwt-secret-file'))
      .split('\n')
    const jwt = lines.filter((line) => line.startsWith('jwt-')).map((line) => line.split(' '))
    const directives = Object.fromEntries(
      jwt.map(([name = '', value = '']) => [
        name,
        name === 'jwt-secret-file' ? join(folder, value) : value,
      ]),
    )
    server = await startServer({ issuer: false, directives })
    terminal = await connectRaw(server.port)
    for (const words of commands(
      blocks('docs/guides/permissions.md', 'sh').find((text) => text.includes('role:member')),
    ))
      terminal.command(...words)
    await terminal.takeExactly('+OK\r\n')
    return server
  }

  async function run(program: string, args: readonly string[]): Promise<string> {
    const options = { cwd: folder, timeout: 20_000 }
    const { stdout } = await promisify(execFile)(program, args, options)
    return stdout.trimEnd()
  }

  async function runModule(name: string, text: string): Promise<string> {
    writeFileSync(join(folder, name), text)
    return run(process.execPath, [name])
  }

  /** Logs in with a token, and uses what the manual says that it grants. */
  async function expectMember(token: string): Promise<void> {
    const client = await connectRaw(server?.port ?? 0)
    try {
      client.command('HELLO', '3', 'AUTH', 'jwt', token)
      await client.takeUntil('$7\r\nmodules\r\n*0\r\n')
      client.command('ACL', 'WHOAMI')
      await client.takeExactly('$6\r\njwt:42\r\n')
      client.command('SUBSCRIBE', 'news:sport', 'user:42:inbox')
      await client.takeUntil('$13\r\nuser:42:inbox\r\n:2\r\n')
      client.command('SUBSCRIBE', 'room:7')
      await client.takeExactly('>3\r\n$9\r\nsubscribe\r\n$6\r\nroom:7\r\n:3\r\n')
      client.command('PSUBSCRIBE', 'news:*')
      await client.takeExactly('>3\r\n$10\r\npsubscribe\r\n$6\r\nnews:*\r\n:4\r\n')
      client.command('PUBLISH', 'typing:42', 'x')
      await client.takeExactly(':0\r\n')
      for (const words of [
        ['SUBSCRIBE', 'user:43:inbox'],
        ['PUBLISH', 'news:sport', 'x'],
      ]) {
        client.command(...words)
        expect(await client.takeUntil('\r\n')).toMatch(/^-NOPERM /)
      }
    } finally {
      client.destroy()
    }
  }

  test('has a README whose session ends as it says', async () => {
    const role = ['role:demo', 'off', 'allchannels', '+subscribe', '+psubscribe', '+publish']
    server = await startServer({ directives: { user: [role] } })
    const token = await server.mint('demo', { roles: ['demo'] })
    const openPage = async (): Promise<RawClient> => {
      const page = await connectWebSocket(server?.wsUrl ?? '', { token })
      page.command('SUBSCRIBE', 'news')
      return page
    }
    const session = blocks('README.md', 'sh').join('')
    // The playground's channel stands in for that of the sample.
    const [hello, revoke, restore, ...rest] =
      session.replaceAll('user:ann', 'news').match(/(?<=^npx respcast )\w.*/gm) ?? []
    const type = async (line = ''): Promise<string> =>
      (await commandHere([...(splitWords(line) ?? []), `--port=${server?.port}`])).output
    expect(session).not.toContain('redis-cli')
    expect(rest).toEqual([])

    const page = await openPage()
    await page.takeUntil('$4\r\nnews\r\n:1\r\n')
    expect(await type(hello)).toBe('1\n')
    await page.takeExactly('>3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nhello\r\n')

    expect(await type(revoke)).toBe('news is closed for 10 minutes (1 session affected).\n')
    expect(await page.closed).toMatchObject({
      code: 4403,
      reason: expect.stringMatching(/^permissions-changed\|/) as string,
    })
    const back = await openPage()
    expect(await back.takeUntil('access a channel: channel revoked\r\n')).toContain('-NOPERM ')
    expect(await type(hello)).toBe('0\n')

    expect(await type(restore)).toBe('news is no longer closed.\n')
    await back.takeUntil('$7\r\ngranted\r\n')
    back.command('SUBSCRIBE', 'news')
    await back.takeUntil('$4\r\nnews\r\n:1\r\n')
    expect(await type(hello)).toBe('1\n')
    back.destroy()
  })

  test('has configurations that the server accepts', async () => {
    // `identity-providers.test.ts` runs the configurations above this heading.
    const configurations = blocks(PROVIDERS, 'conf', '## Configure an issuer\n')
    expect(configurations.length).toBe(4)
    for (const text of configurations) {
      const file = join(folder, 'respcast.conf')
      writeFileSync(file, text)
      await expect(checkConfiguration([file, '--dir', folder])).resolves.toBeDefined()
    }
  })

  test('has an issuer and a role that accept a token of another JWT library', async () => {
    await startConfigured()
    const program = `
      import { readFileSync } from 'node:fs'
      import { SignJWT } from 'jose'

      const secret = readFileSync('jwt-secret', 'utf8').trimEnd()
      const token = await new SignJWT({ respcast: { roles: ['member'], channels: ['room:7'] } })
        .setProtectedHeader({ alg: 'HS256' })
        .setIssuer('respcast')
        .setAudience('respcast')
        .setSubject('42')
        .setIssuedAt(Date.now() / 1000)
        .setExpirationTime('15m')
        .sign(new TextEncoder().encode(secret))
      console.log(token)`
    await expectMember(await runModule('mint.mjs', program))
  })

  test('has lines for node-redis that publish and subscribe', async () => {
    server = await startServer({ issuer: false })
    const text = block('docs/reference/compatibility.md', 'js', "from 'redis'").replace(
      "from 'redis'",
      "from '@redis/client'",
    )
    const port = String(server.port)
    expect(text).toContain('6380')
    expect(await runModule('node-redis.mjs', text.replaceAll('6380', port))).toBe('hello')
  })

  test('embeds the server in a Fastify application that publishes', async () => {
    const built = (file: string) => `'${pathToFileURL(join(ROOT, 'dist/server', file)).href}'`
    const sample = (file: string) =>
      namedBlock('docs/guides/embedding.md', file)
        .replace("'respcast'", built('embed.js'))
        .replace("'respcast/backend'", built('backend.js'))
    writeFileSync(join(folder, 'channels.mjs'), sample('channels.mjs'))
    const proof = `
      const answer = await app.inject({ method: 'POST', url: '/news', payload: { text: 'x' } })
      console.log(answer.body)
      await app.close()`
    const program = sample('app.mjs').replace('3000', '0') + proof
    expect(await runModule('embed.mjs', program)).toBe('{"receivers":0}')
  })
})

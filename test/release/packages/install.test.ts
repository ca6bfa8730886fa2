import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { commitWorkingTree, pinned, run, SHELL } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'
import { connectRaw, connectWebSocket } from '../../support/wire/resp-client.ts'
import { TSC } from '../../support/programs/tsc.ts'

const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
  version: string
  dependencies: Record<string, string>
  exports: Record<string, unknown>
}

/** `--no` keeps npx from asking the registry if the program is not installed. */
const NPX = ['--no', '--', 'respcast']

function npm(folder: string, ...args: string[]): ReturnType<typeof run> {
  return run(folder, 'npm', [...args, '--prefer-offline', '--no-audit', '--no-fund'], SHELL)
}

async function respcast(folder: string, ...args: string[]): Promise<string> {
  return (await run(folder, 'npx', [...NPX, ...args], SHELL)).stdout
}

/** Runs `npx respcast` until the test ends. Resolves when the server is ready. */
async function serve(folder: string, adminPort: number, args: readonly string[]): Promise<void> {
  const child = spawn('npx', [...NPX, ...args, '--admin-port', String(adminPort)], {
    cwd: folder,
    env: SHELL,
    detached: true,
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const closed = once(child, 'close')
  onTestFinished(async () => {
    // The server is a child of npx, in the same process group.
    if (child.exitCode === null) process.kill(-Number(child.pid), 'SIGKILL')
    await closed
  })
  await expect
    .poll(async () => (await fetch(`http://127.0.0.1:${adminPort}/readyz`)).status, {
      timeout: 60_000,
    })
    .toBe(200)
}

let repository: string
let gitUrl: string

beforeAll(async () => {
  repository = folderWith({}, afterAll)
  gitUrl = await commitWorkingTree(repository)
})

describe.each(['git URL', 'tarball'])('an empty project that installs the %s', (source) => {
  let project: string

  beforeAll(async () => {
    project = folderWith({ 'package.json': '{"private":true,"type":"module"}' }, afterAll)
    const spec = source === 'git URL' ? gitUrl : inject('tarballs').server
    const peers = pinned('ai', '@ai-sdk/react', 'react', 'vue', '@types/react', '@types/node')
    // The declarations of `ai` need these types, which it does not install.
    await npm(project, 'install', spec, ...peers, '@types/json-schema@7.0.15')
  })

  test('delivers a TCP publish to a WebSocket with a JWT, and closes it on revocation', async () => {
    const password = /with the password (\S+)/.exec(await respcast(project, 'init'))?.[1] ?? ''
    const [port, httpPort] = [await freePort(), await freePort()]
    const ports = ['--port', String(port), '--http-port', String(httpPort)]
    await serve(project, await freePort(), ['respcast.conf', ...ports])
    const mint = ['token', 'mint', 'respcast.conf', '--sub', '42', '--role', 'member']
    const token = (await respcast(project, ...mint)).trim()

    const browser = await connectWebSocket(`ws://127.0.0.1:${httpPort}/ws`, { token })
    onTestFinished(() => browser.destroy())
    browser.command('SUBSCRIBE', 'news:all')
    await browser.takeUntil('$8\r\nnews:all\r\n:1\r\n')

    const backend = await connectRaw(port)
    onTestFinished(() => backend.destroy())
    backend.command('AUTH', 'admin', password)
    await backend.takeExactly('+OK\r\n')
    backend.command('PUBLISH', 'news:all', 'hello')
    await backend.takeExactly(':1\r\n')
    await browser.takeExactly('>3\r\n$7\r\nmessage\r\n$8\r\nnews:all\r\n$5\r\nhello\r\n')

    backend.command('TOKEN', 'REVOKE', 'SUB', '42')
    expect(await browser.closed).toMatchObject({
      code: 4403,
      reason: expect.stringMatching(/^revoked\|/) as string,
    })
  })

  test('imports every entry point, with types', async () => {
    const entries = Object.entries(manifest.exports)
      .filter(([, target]) => typeof target !== 'string')
      .map(([path]) => path.replace('.', 'respcast'))
    const program = entries
      .map(
        (name, at) =>
          `import * as m${at} from '${name}'\nconsole.log(Object.keys(m${at}).length > 0)`,
      )
      .join('\n')
    writeFileSync(join(project, 'imports.js'), program)
    writeFileSync(join(project, 'imports.ts'), program)
    const { stdout } = await run(project, process.execPath, ['imports.js'])
    expect(stdout).toBe('true\n'.repeat(entries.length))
    // In strict mode, importing a module without declarations is an error.
    const options = ['--strict', '--noEmit', '--module', 'nodenext', '--types', 'node']
    await run(project, process.execPath, [TSC, ...options, 'imports.ts'])
  })

  test('gets the pages and the manual', () => {
    const files = ['page/index.html', 'console/files.js', 'man/respcast.1']
    const dist = join(project, 'node_modules/respcast/dist')
    expect(files.filter((file) => !existsSync(join(dist, file)))).toEqual([])
  })
})

test.each(['oldest', 'newest'])(
  'an application shares the %s allowed Fastify with the plugin',
  async (age) => {
    const project = folderWith({ 'package.json': '{}' })
    const range = manifest.dependencies['fastify']
    await npm(
      project,
      'install',
      '--save-exact',
      `fastify@${age === 'oldest' ? range.slice(1) : range}`,
    )
    await npm(project, 'install', inject('tarballs').server)
    const copies = JSON.parse((await npm(project, 'query', '#fastify')).stdout)
    expect(copies).toMatchObject([{ location: 'node_modules/fastify' }])
  },
)

test('the tarball installs without a warning', async () => {
  const project = folderWith({ 'package.json': '{}' })
  const install = ['install', '--no-audit', '--no-fund', inject('tarballs').server]
  expect((await run(project, 'npm', install, SHELL)).stderr).toBe('')
  const packed = JSON.parse(readFileSync(join(project, 'node_modules/respcast/package.json')))
  expect([packed.scripts.prepare, manifest.scripts.prepare]).toEqual([
    undefined,
    expect.any(String),
  ])
})

describe('a global install', () => {
  test('from the tarball provides the command', async () => {
    const prefix = folderWith()
    await npm(prefix, 'install', '--global', '--prefix', prefix, inject('tarballs').server)
    const { stdout } = await run(prefix, join(prefix, 'bin/respcast'), ['--version'], SHELL)
    expect(stdout).toBe(`respcast ${manifest.version}\n`)
  })

  test('from the git URL fails and names the commands that work', async () => {
    const prefix = folderWith()
    await expect(npm(prefix, 'install', '--global', '--prefix', prefix, gitUrl)).rejects.toThrow(
      'npm install --global ./respcast-',
    )
  })
})

test('npm ci in a checkout builds nothing, and works without development dependencies', async () => {
  const checkout = folderWith()
  await run(checkout, 'git', ['clone', '--quiet', repository, '.'])
  await npm(checkout, 'ci', '--omit=dev')
  expect(existsSync(join(checkout, 'node_modules/fastify'))).toBe(true)
  expect(existsSync(join(checkout, 'dist'))).toBe(false)
})

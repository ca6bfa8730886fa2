import { generateKeyPairSync } from 'node:crypto'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { ENV, expectMember, folderOf, PAGE, tokenOf } from '../support/token/minting-page.ts'
import { assertLogsIn, startMintingServer } from '../support/token/minting.ts'
import { namedBlock, namedBlocks } from '../support/manual/named-blocks.ts'
import { run } from '../support/programs/packaged.ts'
import { ROOT } from '../support/process.ts'
import { TSC } from '../support/programs/tsc.ts'

/** A folder with the packages of this project, and with itself as it was built. */
function nodeFolder(
  blocks: readonly string[],
  others: Readonly<Record<string, string>> = {},
): string {
  const folder = folderOf(blocks, { 'package.json': '{"type":"module"}', ...others })
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(ROOT, join(folder, 'node_modules/respcast'), 'junction')
  for (const name of ['fastify', '@types']) {
    symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name), 'junction')
  }
  return folder
}

const STRICT = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noPropertyAccessFromIndexSignature: true,
  skipLibCheck: true,
  target: 'ES2022',
  module: 'Node16',
  moduleResolution: 'node16',
  types: ['node'],
}

/** Compiles a program of the page under `strict`, and runs it. */
async function compiled(folder: string, file: string): Promise<string> {
  writeFileSync(
    join(folder, 'tsconfig.json'),
    JSON.stringify({ compilerOptions: STRICT, files: [file] }),
  )
  await run(folder, process.execPath, [TSC, '-p', '.'])
  return tokenOf(folder, process.execPath, file.replace(/ts$/, 'js'))
}

describe('docs/guides/token-routes.md and permissions.md', () => {
  test('has no program that no test runs', () => {
    const tested = ['token.go', 'mint.ts', 'express.mjs', 'mint-es256.ts']
    const blocks = [...namedBlocks('docs/guides/token-routes.md'), ...namedBlocks(PAGE)]
    const files = blocks.map(({ file }) => file)
    expect(files).toEqual(tested)
  })

  test('has a program that compiles under strict, and logs in with further claims', async () => {
    const token = await compiled(nodeFolder(['mint.ts']), 'mint.ts')
    await expectMember(token)
    const payload = Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()
    expect(JSON.parse(payload)).toMatchObject({ org: 'acme', respcast: { channels: ['room:7'] } })
  })

  test('has a program that signs with a private key, whose public half the server has', async () => {
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const folder = nodeFolder(['mint-es256.ts'], {
      'accounts-private.pem': privateKey.export({ type: 'pkcs8', format: 'pem' }),
      'accounts.pem': publicKey.export({ type: 'spki', format: 'pem' }),
    })
    const server = await startMintingServer({
      'jwt-public-key-file': join(folder, 'accounts.pem'),
      'jwt-algorithms': 'ES256',
    })
    await assertLogsIn(server, await compiled(folder, 'mint-es256.ts'))
  })

  test('has an endpoint of Fastify', async () => {
    const folder = nodeFolder([], {
      'users.mjs': 'export const userIdOf = ({ headers }) => headers.user',
      'fastify.mjs':
        namedBlock(PAGE, 'express.mjs')
          .replace("from 'express'", "from 'fastify'")
          .replace(/^app.listen.*/m, '') +
        `const ask = (headers) => app.inject({ method: 'POST', url: '/token', headers })
        const { body, headers } = await ask({ user: '42' })
        if ((await ask({})).statusCode !== 401) throw new Error('strangers get one')
        if (headers['cache-control'] !== 'no-store') throw new Error('it is kept')
        console.log(body)
        await app.close()`,
    })
    const env = { ...ENV, PORT: '0' }
    const { stdout } = await run(folder, process.execPath, ['fastify.mjs'], env)
    await expectMember(stdout.trim())
  })
})

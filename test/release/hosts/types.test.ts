import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, inject, test } from 'vitest'
import { CASES, emitDeclarations } from '../../support/application/exported-results.ts'
import { folderWith } from '../../support/folder.ts'
import { pinned, run } from '../../support/programs/packaged.ts'
import { installPacked } from '../packages/install-packed.ts'

const folder = folderWith({}, afterAll)
const bin = (name) => join(folder, 'node_modules/.bin', name)
beforeAll(() =>
  installPacked(folder, [
    'typescript@5.9.3',
    '@arethetypeswrong/cli@0.18.6',
    ...pinned('react', '@types/react', '@types/node'),
  ]),
)

test.each(['server', 'client'])('the %s package has types under every resolution', async (name) => {
  // These two are scripts for a page, without exports.
  const excluded = ['--exclude-entrypoints', 'tabs-worker.js', 'client.global.js']
  const attw = (...flags) =>
    run(folder, bin('attw'), [inject('tarballs')[name], '--no-definitely-typed', ...flags])
  expect((await attw(...excluded, 'element.js')).stdout).toContain('No problems found')
  // It needs a page, so it has no CommonJS build.
  const element = ['--entrypoints', 'element.js', '--ignore-rules', 'cjs-resolves-to-esm']
  expect((await attw(...element, '--format', 'ascii')).stdout).toMatch(/node10: 🟢.*bundler: 🟢/s)
})

const PROGRAM = `
  import { fastify } from 'fastify'
  import respcast from 'respcast'
  import { BackendError, createBackend } from 'respcast/backend'
  import type { RespcastClient } from 'respcast/client'
  import { useChannel } from 'respcast/react'
  declare module 'respcast/react' { interface Register { client: RespcastClient<{ news: string }> } }
  export function wrong() {
    useChannel('news')
    // @ts-expect-error -- The application has no such channel.
    useChannel('other')
    // @ts-expect-error -- There is no such argument.
    createBackend().ban('42', { minutes: 1 })
  }
  const app = fastify()
  app.register(respcast, { testing: true }).ready(async () => {
    console.log(await app.respcast.ban('').catch((error) => error instanceof BackendError))
  })
`

test.each(['commonjs', 'node16', 'nodenext'])(
  'TypeScript 5 compiles CommonJS with module %s',
  async (module) => {
    writeFileSync(join(folder, 'usage.cts'), PROGRAM)
    await run(
      folder,
      bin('tsc'),
      `--strict --esModuleInterop --target es2022 --module ${module} usage.cts`.split(' '),
    )
    expect((await run(folder, process.execPath, ['usage.cjs'])).stdout).toBe('true\n')
  },
)

test.each(['5.0.4', '5.9.3'])(
  'the provider is a JSX component for @types/react 18.0 and TypeScript %s',
  async (version) => {
    const project = folderWith({
      'page.tsx': `
        import { RespcastProvider } from 'respcast/react'
        export const page = <RespcastProvider url="/" authorize="/token" user="ann">text</RespcastProvider>
      `,
    })
    await installPacked(project, [`typescript@${version}`, '@types/react@18.0.0'])
    const flags =
      '--strict --noEmit --skipLibCheck --jsx react-jsx --target es2022 --moduleResolution node page.tsx'
    const { stdout } = await run(project, join(project, 'node_modules/.bin/tsc'), flags.split(' '))
    expect(stdout).toBe('')
  },
)

describe.each(['5.9.3', '6.0.3'])('with TypeScript %s', (version) => {
  const project = folderWith({}, afterAll)
  const tsc = join(project, 'node_modules/typescript/bin/tsc')
  const libraries = [
    '@ai-sdk/react',
    '@types/node',
    '@types/react',
    'ai',
    'react',
    'valibot',
    'vue',
  ]
  beforeAll(() => installPacked(project, [`typescript@${version}`, ...pinned(...libraries)]))

  test.each(CASES)('the results of %s have declarations in %s', async (name, format) => {
    await expect(emitDeclarations(project, tsc, name, format)).resolves.toBeUndefined()
  })
})

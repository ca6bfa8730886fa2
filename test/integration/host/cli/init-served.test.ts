import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { createServer } from 'vite'
import { expect, onTestFinished, test } from 'vitest'
import { DEV_DIR, devKey, prepareDevProfile } from '../../../../server/host/cli/dev-profile.ts'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { commandHere } from '../../../support/process.ts'

/** A project in a folder of its own, so that there is room beside it. */
function projectWith(files: Record<string, string>): string {
  const project = join(folderWith(), 'project')
  mkdirSync(project)
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project, name)), { recursive: true })
    writeFileSync(join(project, name), text)
  }
  return project
}

/** Starts Vite's development server. @returns A function that reports whether it gives a file's content to anyone. */
async function startVite(root: string): Promise<(path: string) => Promise<boolean>> {
  const port = await freePort()
  const vite = await createServer({
    root,
    configFile: false,
    logLevel: 'silent',
    optimizeDeps: { noDiscovery: true },
    server: { host: '127.0.0.1', port, watch: null, ws: false },
  })
  onTestFinished(() => vite.close())
  await vite.listen()
  return async (path) => {
    const content = readFileSync(path, 'utf8').trim()
    const urls = [`/@fs${path}`, ...(path.startsWith(root) ? [path.slice(root.length)] : [])]
    for (const url of urls.flatMap((each) =>
      ['', '?raw', '?import', '?import&raw'].map((query) => each + query),
    )) {
      if ((await (await fetch(`http://127.0.0.1:${port}${url}`)).text()).includes(content))
        return true
    }
    return false
  }
}

/** The message with which `init` fails. */
async function failureOf(folder: string, cwd?: string): Promise<string> {
  return commandHere(['init', folder], cwd).then(
    () => 'it succeeded',
    (error: Error) => error.message,
  )
}

const PACKAGE = { 'package.json': '{}' }

test.each([
  [{ ...PACKAGE, 'vite.config.ts': '' }, '.', 'realtime'],
  [{ 'package.json': '{"scripts":{"dev":"vite"}}' }, '.', '.'],
  [{ 'package.json': '{"devDependencies":{"vite":"8"}}', 'index.html': '' }, '.', 'a/realtime'],
  [{ ...PACKAGE, 'client/vite.config.js': '' }, 'client', 'realtime'],
  [{ 'pnpm-workspace.yaml': '', 'web/vite.config.ts': '' }, 'web', 'web/realtime'],
  [
    { 'package.json': '{"workspaces":["apps/*"]}', 'apps/web/vite.config.ts': '' },
    'apps/web',
    'apps/api/realtime',
  ],
])(
  'with %j, Vite in %s serves %s, so init names a folder that it does not',
  async (files, root, folder) => {
    const project = projectWith({ ...files, [join(folder, 'probe')]: 'canary' })
    const serves = await startVite(join(project, root))
    expect(await serves(join(project, folder, 'probe'))).toBe(true)

    const failure = await failureOf(folder, project)
    expect(existsSync(join(project, folder, 'jwt-secret'))).toBe(false)
    const advised = /respcast init (\S+)$/m.exec(failure)?.[1] ?? ''
    expect(await commandHere(['init', advised], project)).toMatchObject({ code: 0, errors: '' })
    for (const name of ['jwt-secret', 'backend-password'])
      expect(await serves(join(advised, name))).toBe(false)
  },
)

test.each([
  [{ 'nuxt.config.ts': '' }, 'realtime'],
  [{ 'web/astro.config.mjs': '' }, 'web/src/realtime'],
  [{ 'svelte.config.js': '' }, 'static/realtime'],
  [{}, 'public/realtime'],
])('with %j, init does not create %s', async (files, folder) => {
  const project = projectWith(files)
  const failure = await failureOf(folder, project)
  expect(existsSync(join(project, folder))).toBe(false)
  expect(failure).toContain('would serve the secrets')
})

test('Vite does not serve the signing key of the development profile', async () => {
  const project = projectWith({ ...PACKAGE, 'vite.config.ts': '' })
  const serves = await startVite(project)
  const { argv } = prepareDevProfile(project)
  const key = join(project, DEV_DIR, argv[argv.indexOf('--jwt-secret-file') + 1] ?? '')
  expect(readFileSync(key)).toEqual(devKey(project))
  expect(await serves(key)).toBe(false)
})

test('a link into a Vite project, or out of it, counts as inside', async () => {
  const [project, outside] = [projectWith({ 'vite.config.ts': '' }), folderWith()]
  symlinkSync(outside, join(project, 'out'))
  symlinkSync(project, join(outside, 'in'))
  for (const folder of [join(project, 'out/realtime'), join(outside, 'in/realtime')])
    expect(await failureOf(folder)).toContain('would serve the secrets')
})

test.each([
  [{ 'web/vite.config.ts': '' }],
  [{ ...PACKAGE, 'web/package.json': '{"scripts":{"dev":"vite"}}' }],
  [{ 'package.json': '{"scripts":{"test":"vitest"},"devDependencies":{"vite":"8"}}' }],
  [{ 'pnpm-workspace.yaml': '', 'node_modules/a/vite.config.js': '' }],
])('with %j, init writes its folder', async (files) => {
  const outcome = await commandHere(['init', 'realtime'], projectWith(files))
  expect(outcome).toMatchObject({ code: 0, errors: '' })
})

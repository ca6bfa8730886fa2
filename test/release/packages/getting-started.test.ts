import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from 'vitest'
import { complaintsOf, launchChromium } from '../../browser/chromium.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/free-port.ts'
import { namedBlocks } from '../../support/named-blocks.ts'
import { cloneWorkingTree, run, SHELL } from '../../support/packaged.ts'
import { ROOT } from '../../support/process.ts'

let clone: string
let env: NodeJS.ProcessEnv
const ports = new Map<string, string>()

beforeAll(async () => {
  clone = folderWith({}, afterAll)
  await cloneWorkingTree(clone)
  for (const port of ['6380', '8080', '8081', '3000']) ports.set(port, String(await freePort()))
  env = {
    ...SHELL,
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
  }
})

/** The only changes to the pages' text: free ports, and the folder of the tarball. */
function localize(text: string): string {
  return text
    .replace(/\b(6380|8080|8081|3000)\b/g, (port) => ports.get(port) ?? port)
    .replace('/path/to', dirname(inject('tarballs').server))
}

function shellBlocks(page: string): string[] {
  const blocks = readFileSync(join(ROOT, page), 'utf8').matchAll(/^```sh\n([^]*?)^```$/gm)
  return [...blocks].map(([, text = '']) => localize(text))
}

async function type(cwd: string, commands = ''): Promise<string> {
  return (await run(cwd, 'bash', ['-e', '-c', commands], env)).stdout
}

/** Leaves a command running in its own terminal until the test ends. @returns The first match in its output. */
async function leaveRunning(cwd: string, command: string, awaited: RegExp): Promise<string> {
  const child = spawn('bash', ['-e', '-c', command], { cwd, env, detached: true })
  const closed = once(child, 'close')
  onTestFinished(async () => {
    if (child.exitCode === null) process.kill(-Number(child.pid), 'SIGKILL')
    await closed
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += data))
  await expect.poll(() => output, { timeout: 200_000 }).toMatch(awaited)
  return awaited.exec(output)?.[0] ?? ''
}

async function openPage(url: string) {
  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  const complaints = complaintsOf(page)
  await page.goto(url)
  return { page, complaints }
}

const portFlags = () => localize('--port 6380 --http-port 8080 --admin-port 8081')

test.each(['fresh clone', 'tarball', 'git URL'])(
  'the README leads from a %s to a message in the browser, and revokes it',
  async (source) => {
    const [start = '', publish = '', revoke, restore] = shellBlocks('README.md')
    const spec = { tarball: inject('tarballs').server, 'git URL': `git+file://${clone}` }[source]
    const folder = spec ? folderWith({ 'package.json': '{}' }) : clone
    const command = spec
      ? `npm install ${spec} && npx respcast`
      : `${start.slice(0, start.indexOf('#'))} --`
    const url = await leaveRunning(folder, `${command} ${portFlags()}`, /http:\S+#token=\S+(?=\s)/)
    const { page } = await openPage(url)
    const news = (state: string) => page.locator(`[data-name=news][data-state=${state}]`).waitFor()
    const messages = page.getByTestId('message')

    await news('live')
    expect(await type(folder, `${publish.trim()} ${localize('--port 6380')}`)).toBe('1\n')
    await messages.filter({ hasText: 'hello' }).waitFor()

    expect(await type(folder, revoke)).toBe('OK\n0\n')
    await news('denied')

    // The test waits for the page instead of sleeping.
    const [grant, publishAgain] = restore?.split('sleep 1\n') ?? []
    expect(await type(folder, grant)).toBe('OK\n')
    await news('live')
    expect(await type(folder, publishAgain)).toBe('1\n')
    await messages.filter({ hasText: 'hello again' }).waitFor()
    expect(await messages.count()).toBe(2)
  },
)

test('"Your first application" ends with a headline on the page', async () => {
  const guide = 'docs/first-application.md'
  const [create, init, configure, serve = '', backend = '', publish, ...rest] = shellBlocks(guide)
  expect(rest).toEqual([])
  const home = folderWith()
  const project = join(home, 'my-app')

  await type(home, create)
  await type(project, init)
  await type(project, configure)
  await leaveRunning(project, `${serve.trim()} ${portFlags()}`, /ready to accept connections/)
  for (const { file, text } of namedBlocks(guide))
    writeFileSync(join(project, file), localize(text))
  const url = await leaveRunning(project, backend, /http:\S+(?=\s)/)

  const { page, complaints } = await openPage(url)
  await page.getByText('online').waitFor()
  await expect.poll(() => type(project, publish), { timeout: 10_000 }).toBe('{"receivers":1}')
  await page.getByRole('listitem').filter({ hasText: 'Hello, browser' }).waitFor()
  expect(complaints).toEqual([])
})

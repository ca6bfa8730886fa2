import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from 'vitest'
import { complaintsOf, launchChromium } from '../../browser/chromium.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { blockUnder } from '../../support/manual/doc-block.ts'
import { namedBlock, namedBlocks } from '../../support/manual/named-blocks.ts'
import { cloneWorkingTree, run, SHELL } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'
import { askNode } from '../../support/topologies/ask-node.ts'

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

/** Only an interactive zsh that reads its input treats `#` and `!` as it does in pasted text. */
const pasted = (commands: string) => [
  '-c',
  `printf '%s\\n' "$0" | PS1= PS2= zsh -f -i -e +m +Z +o promptsp +o promptcr`,
  // The braces make it read everything before a command can take the rest as its input.
  `{\n${commands}\n}`,
]

async function type(cwd: string, commands = ''): Promise<string> {
  return (await run(cwd, 'sh', pasted(commands), env)).stdout
}

/** Leaves a command running in its own terminal until the test ends. @returns The first match in its output. */
async function leaveRunning(cwd: string, command: string, awaited: RegExp): Promise<string> {
  const child = spawn('sh', pasted(command), { cwd, env, detached: true })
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

const withPort = (commands: string) =>
  commands.replaceAll(/^npx respcast .*/gm, localize('$& --port 6380'))
const portFlags = () => localize('--port 6380 --http-port 8080 --admin-port 8081')

test.each(['fresh clone', 'tarball', 'git URL'])(
  'the README leads from a %s to a message in the browser, and revokes it',
  async (source) => {
    const [start = '', _test, publish = '', revoke, restore] = shellBlocks('README.md').map(
      // The playground's channel stands in for that of the sample.
      (text) => withPort(text).replace('user:ann', 'news'),
    )
    const spec = { tarball: inject('tarballs').server, 'git URL': `git+file://${clone}` }[source]
    const folder = spec ? folderWith({ 'package.json': '{}' }) : clone
    const command = spec ? `npm install ${spec} && npx respcast` : `${start.trim()} --`
    const url = await leaveRunning(folder, `${command} ${portFlags()}`, /http:\S+#token=\S+(?=\s)/)
    const { page } = await openPage(url)
    const news = (state: string) => page.locator(`[data-name=news][data-state=${state}]`).waitFor()
    const messages = page.getByTestId('message')

    await news('live')
    expect(await type(folder, publish)).toBe('1\n')
    await messages.filter({ hasText: 'hello' }).waitFor()

    expect(await type(folder, revoke + publish)).toBe(
      'news is closed for 10 minutes (1 session affected).\n0\n',
    )
    await news('denied')

    expect(await type(folder, restore)).toBe('news is no longer closed.\n')
    await news('live')
    expect(await type(folder, publish.replace('hello', "'hello again'"))).toBe('1\n')
    await messages.filter({ hasText: 'hello again' }).waitFor()
    expect(await messages.count()).toBe(2)
  },
)

/** Runs the README's sample, and opens its page. @param edits By file name, pairs of a text and its replacement. */
async function startPrivateChannel(spec: string, edits: Record<string, string[][]> = {}) {
  const files = namedBlocks('README.md').map(({ file, text }) => {
    for (const [from, to] of edits[file] ?? []) {
      expect(text).toContain(from)
      text = text.replace(from, to)
    }
    return [file, localize(text)]
  })
  const folder = folderWith({ 'package.json': '{}', ...Object.fromEntries(files) })
  const onlyNode = join(ROOT, '.ci/only-node')
  await type(folder, `npm install ${spec} && ${onlyNode} npm install express redis`)
  const url = await leaveRunning(folder, `${onlyNode} node server.mjs`, /http:\S+(?=\s)/)
  return { folder, url, onlyNode, ...(await openPage(url)) }
}

test.each(['tarball', 'git URL'])(
  "the README's private channel works from a %s",
  async (source) => {
    const spec = source === 'tarball' ? inject('tarballs').server : `git+file://${clone}`
    const { folder, page, onlyNode } = await startPrivateChannel(spec)
    const status = () => expect.poll(() => page.innerText('output'), { timeout: 60_000 })
    const publish = `${onlyNode} node publish.mjs`
    await status().toBe('live')
    await type(folder, publish)
    await page.getByText('Shipped').waitFor()
    await page.reload()
    await page.getByText('Shipped').waitFor()
    const denial = await page.evaluate(`import('/client/client.js').then(({ connect }) =>
    connect('/respcast', { authorize: '/token' }).subscribe('user:bob').ready.catch((error) => error.causeCode))`)
    expect(denial).toBe('NOPERM')

    const [close, open] = shellBlocks('README.md')
      .slice(-2)
      .map((text) => `${onlyNode} ${withPort(text)}`)
    expect(await type(folder, close)).toBe(
      'user:ann is closed for 10 minutes (1 session affected).\n',
    )
    await type(folder, publish)
    await status().toBe('denied')
    expect((await page.innerText('body')).match(/Shipped/g)).toHaveLength(1)
    await type(folder, open)
    await status().toBe('live')
  },
)

/** Adds a removal in two steps. */
const WITH_REMOVAL = {
  'server.mjs': [
    ['user === id', '$& && members.has(user)'],
    [
      'server.listen(',
      `const members = new Set(['ann'])
      app.post('/recheck', async (request, response) => response.json(await respcast.recheck('ann')))
      app.post('/commit', (request, response) => response.json(members.delete('ann')))
      $&`,
    ],
  ],
}

test("the README's private channel delivers a Redis PUBLISH, and ends after a removal inside a transaction", async () => {
  const { url, page } = await startPrivateChannel(inject('tarballs').server, WITH_REMOVAL)
  const post = async (path: string) => (await fetch(url + path, { method: 'POST' })).json()
  const publish = (text: string) =>
    askNode({ port: Number(ports.get('6380')) }, 'PUBLISH', 'user:ann', JSON.stringify({ text }))
  const status = () => expect.poll(() => page.innerText('output'), { timeout: 60_000 })

  await status().toBe('live')
  expect(await publish('Packed')).toBe(1)
  await page.getByText('Packed').waitFor()

  expect(await post('/recheck')).toMatchObject({ sessions: 1 })
  await publish('Sent before the commit')
  // The message shows that the page has a new token, which was decided on the old data.
  await Promise.all([page.getByText('Sent before the commit').waitFor(), sleep(1_000)])
  await post('/commit')

  await status().toBe('denied')
  expect(await publish('Secret')).toBe(0)
  expect(await page.innerText('body')).not.toContain('Secret')
})

/** Follows "As a separate server" until both servers run. `extend` changes the project before they start. */
async function startFirstApplication(extend = async (_project: string) => {}, channels = 'room:*') {
  const guide = 'docs/start/separate-server.md'
  const [create, init, serve = '', backend = '', remove, ban = '', ...rest] = shellBlocks(guide)
  expect(rest).toEqual([])
  const home = folderWith()
  const project = join(home, 'my-app')

  await type(home, create)
  await type(project, init.replace("--channels 'room:*'", `--channels '${channels}'`))
  for (const { file, text } of namedBlocks(guide))
    writeFileSync(join(project, file), localize(text))
  await extend(project)
  for (const [name, line] of [
    ['backend.env', /^RESPCAST_URL=.*/m],
    ['respcast.conf', /^(http-|admin-)?port .*/gm],
  ]) {
    const file = join(project, 'realtime', name)
    writeFileSync(file, readFileSync(file, 'utf8').replace(line, localize))
  }
  await leaveRunning(project, serve, /ready to accept connections/)
  return { project, remove, ban, url: await leaveRunning(project, backend, /http:\S+(?=\s)/) }
}

test('"As a separate server" rejects a word, keeps messages, removes a member and bans another', async () => {
  const { project, remove, ban, url } = await startFirstApplication()
  const { page: ann, complaints } = await openPage(url)
  const { page: bob } = await openPage(url.replace('ann', 'bob'))
  await ann.getByText('2 online').waitFor()
  for (const [text, result] of [
    ['Turnip!', /^That word is banned$/],
    ['<b>hello', 'bob: <b>hello'],
  ]) {
    await bob.getByLabel('Message').fill(text)
    await bob.getByRole('button').click()
    await bob.getByText(result).waitFor()
  }
  await ann.reload()
  await expect.poll(() => ann.getByRole('listitem').allTextContents()).toEqual(['bob: <b>hello'])

  await type(project, remove)
  await ann.getByText('1 online: ann').waitFor()
  await ann.getByText('System: bob was removed').waitFor()
  await bob.getByText('not a member').waitFor()
  expect(await bob.getByText('was removed').count()).toBe(0)
  await bob.reload()
  await bob.getByText('not a member').waitFor()
  expect(complaints).toEqual([])

  await type(project, ban)
  await ann.getByText('denied').waitFor()
})

/** Adds text to a file, after the first occurrence of a mark. */
function insertAfter(file: string, mark: string, text: string): void {
  const original = readFileSync(file, 'utf8')
  expect(original).toContain(mark)
  writeFileSync(
    file,
    original.replace(mark, () => mark + text),
  )
}

test('the page of "Streams" needs no bundler, and continues after a reload', async () => {
  const guide = 'docs/guides/answers.md'
  const [, declaration] = /defineChannels\(\{([^]*)\}\)/.exec(namedBlock(guide, 'channels.js'))
  const script = blockUnder(guide, 'Stream to a page')
    .replace('respcast/stream', localize('http://127.0.0.1:8080/client/stream.js'))
    .replace('console.log', 'document.body.append')
  const { url } = await startFirstApplication(async (folder) => {
    appendFileSync(
      join(folder, 'realtime/respcast.conf'),
      blockUnder(guide, 'With a separate server or gateways'),
    )
    const server = join(folder, 'server.mjs')
    insertAfter(server, 'defineChannels({', declaration)
    appendFileSync(
      server,
      `function requireUser(request, response, next) { request.user = 'ann'; next() }
      const finished = new Promise((resolve) => app.post('/finish', (request, response) => resolve(response.end())))
      let count = 0
      async function* generateWords() { yield 'Answer ' + ++count; await finished; yield ' ends' }
      ${namedBlock(guide, 'stream-route.js')}`,
    )
    const file = join(folder, 'index.html')
    writeFileSync(file, readFileSync(file, 'utf8').replace('</script>', `${script}</script>`))
  }, 'room:*,answer:*')
  const { page } = await openPage(url)
  await page.getByText('Answer 1').waitFor()
  await page.reload()
  await fetch(new URL('/finish', url), { method: 'POST' })
  await expect.poll(() => page.innerText('body')).toContain('Answer 1 ends')
})

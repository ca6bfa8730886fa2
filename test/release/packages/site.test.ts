import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import fastifyStatic from '@fastify/static'
import fastify from 'fastify'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { PAGES, read } from '../../../site/.vitepress/pages.ts'
import { complaintsOf, launchChromium } from '../../browser/chromium.ts'
import { folderWith } from '../../support/folder.ts'
import { cloneWorkingTree, run, SHELL } from '../../support/programs/packaged.ts'

const npm = (...args) => run(clone, 'npm', args, { ...SHELL, npm_config_audit: 'false' })

let clone: string
let url: string

beforeAll(async () => {
  clone = folderWith({}, afterAll)
  await cloneWorkingTree(clone)
  // A subpath is the harder case for links.
  await npm('run', 'site', '--', '--', '--base', '/manual/')
  const app = fastify({ forceCloseConnections: true })
  await app.register(fastifyStatic, { root: join(clone, 'site/dist'), prefix: '/manual/' })
  url = `${await app.listen({ host: '127.0.0.1', port: 0 })}/manual/`
  return () => app.close()
})

async function newPage(options) {
  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  return browser.newPage(options)
}

test('every page fits a phone, draws its diagrams in dark mode, and loads nothing from elsewhere', async () => {
  const page = await newPage({ viewport: { width: 375, height: 700 }, colorScheme: 'dark' })
  const complaints = complaintsOf(page)
  page.on('request', (request) => request.url().startsWith(url) || complaints.push(request.url()))
  for (const path of PAGES) {
    await page.goto(url + path.replace(/^README/, 'index').replace(/md$/, 'html'))
    await page.locator('html.dark h1').waitFor()
    const diagrams = read(path).split('```mermaid').length - 1
    await expect.poll(() => page.locator('.diagram > svg').count()).toBe(diagrams)
    expect([path, await page.evaluate('document.documentElement.scrollWidth')]).toEqual([path, 375])
  }
  expect(complaints).toEqual([])
})

test('a laptop shows every sample whole, below its file name', async () => {
  const page = await newPage({ viewport: { width: 1440, height: 900 } })
  for (const path of PAGES.filter((each) => /^(README|docs\/)/.test(each))) {
    await page.goto(url + path.replace(/^README/, 'index').replace(/md$/, 'html'))
    const cutOff = await page
      .locator('pre')
      .evaluateAll((blocks) =>
        blocks.filter((pre) => pre.scrollWidth > pre.clientWidth).map((pre) => pre.textContent),
      )
    expect([path, cutOff]).toEqual([path, []])
    const names = read(path).match(/(?<=^\*\*`)[^`]+(?=`\*\*\n\n```)/gm) ?? []
    expect(await page.locator('.file-name').allInnerTexts()).toEqual(names)
  }
})

test.each([
  ['ceiling', 'start/concepts.html#ceiling'],
  ['XPUBLISH', 'reference/commands.html#xpublish'],
  ['messages do not arrive', 'guides/troubleshooting.html#no-messages'],
])('a search for "%s" leads to %s', async (words, target) => {
  const page = await newPage({})
  await page.goto(url, { waitUntil: 'networkidle' })
  await page.getByRole('button', { name: 'Search' }).click()
  await page.locator('#localsearch-input').fill(words)
  await page.locator(`a.result[href$="${target}"]`).click()
  await expect.poll(() => page.url()).toBe(`${url}docs/${target}`)
})

test('the navigation leads to the index, and the index to a guide', async () => {
  const page = await newPage({})
  await page.goto(url, { waitUntil: 'networkidle' })
  await page.getByRole('link', { name: 'Index', exact: true }).click()
  await page.getByRole('main').getByRole('link', { name: 'Pusher' }).click()
  await expect.poll(() => page.url()).toBe(`${url}docs/start/coming-from.html`)
})

test('llms.txt links to the Markdown of every page', async () => {
  const get = async (path) => (await fetch(url + path)).text()
  expect((await get('llms.txt')).match(/(?<=\]\()[^)]+/g)).toEqual(PAGES)
  for (const path of PAGES) expect(await get(path)).toBe(readFileSync(join(clone, path), 'utf8'))
})

test.each(['missing.md', 'node.md#missing'])('a link to %s fails the build', async (link) => {
  await run(clone, 'git', ['checkout', 'docs'])
  appendFileSync(join(clone, 'docs/start/concepts.md'), `\n[Dead](${link})\n`)
  await expect(
    npm('run', 'build', '--prefix', 'site', '--', '--outDir', folderWith()),
  ).rejects.toThrow(/dead link in .*docs\/start\/concepts.*missing/)
})

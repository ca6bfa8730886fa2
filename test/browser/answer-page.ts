import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'
import { EXAMPLES, openPage, startExample } from './example.ts'

export const ANSWER = readFileSync(join(EXAMPLES, 'streamed-answer/answer.txt'), 'utf8').trim()
const WORDS = ANSWER.split(/\s+/)

/** Makes each pause between two words take a byte from standard input. Once that is closed, pauses take their usual time. */
const WORD_GATE = `
  import { syncBuiltinESMExports } from 'node:module'
  import timers from 'node:timers/promises'
  const { setTimeout: sleep } = timers
  const chunks = process.stdin[Symbol.asyncIterator]()
  let allowed = 0
  timers.setTimeout = async (ms, value, options) => {
    if (allowed === 0) allowed = (await chunks.next()).value?.length ?? 0
    if (options?.signal?.aborted) console.log('the model was stopped')
    if (allowed === 0) await sleep(ms, value, options)
    else allowed--
  }
  syncBuiltinESMExports()`

/** The variables that make the model wait for standard input. */
export const GATED = {
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(WORD_GATE)}`,
}

/** Starts the streamed answer, held after its first sentence so that it cannot run ahead of a slow test. */
export async function startAnswer(variables: Record<string, string> = {}, folder = EXAMPLES) {
  const { port, respPort, child, output } = await startExample(
    'streamed-answer',
    { ...variables, ...GATED },
    folder,
  )
  // SIGTERM would wait for an answer that is held.
  onTestFinished(() => void child.kill('SIGKILL'))
  const input = child.stdin
  let allowed = 1
  const allow = (count: number): void => {
    input.write('.'.repeat(count - allowed))
    allowed = count
  }
  const streamUntil = (word: string) => allow(WORDS.findIndex((each) => each.includes(word)) + 1)
  streamUntil('lost')
  return {
    port,
    respPort,
    output,
    kill: () => child.kill('SIGKILL'),
    streamUntil,
    streamRest: () => allow(WORDS.length + 1),
    streamAtUsualPace: () => void input.end(),
  }
}

export const shown = async (page: Page) => (await page.locator('.assistant').textContent()) ?? ''
export const see = (page: Page, text: string) =>
  page.locator('.assistant', { hasText: text }).waitFor()

export async function ask(page: Page): Promise<string> {
  const response = page.waitForResponse('**/api/chat')
  await page.getByRole('button', { name: 'Ask' }).click()
  const { channel } = (await (await response).json()) as { channel: string }
  await see(page, 'Nothing is lost.')
  return channel
}

export async function expectWholeAnswer(page: Page): Promise<void> {
  await page.locator('[aria-busy=false] .assistant').waitFor()
  expect(await page.locator('#problem').textContent()).toBe('')
  expect(await page.locator('.assistant').allTextContents()).toEqual([ANSWER])
  expect(await page.locator('.user').count()).toBe(1)
}

type Example = Awaited<ReturnType<typeof startAnswer>>

async function openSecondTab(page: Page): Promise<Page> {
  const [tab] = await Promise.all([page.waitForEvent('popup'), page.getByRole('link').click()])
  await see(tab, 'Nothing is lost.')
  return tab
}

/** Reloads during an answer and after it, with a second tab. */
export async function expectToResume(browser: Browser, example: Example): Promise<void> {
  const { page, complaints } = await openPage(browser, example.port)
  await ask(page)
  example.streamUntil('twice')
  await page.reload()
  await see(page, 'twice')
  const tab = await openSecondTab(page)
  example.streamRest()
  for (const each of [page, tab]) await expectWholeAnswer(each)

  // The saved answer and its replay are one message.
  await page.reload({ waitUntil: 'networkidle' })
  await expectWholeAnswer(page)
  expect(complaints).toEqual([])
}

/** Cancels an answer in a second tab. */
export async function expectToCancel(browser: Browser, example: Example): Promise<void> {
  const { page } = await openPage(browser, example.port)
  await ask(page)
  const tab = await openSecondTab(page)
  await Promise.all([
    tab.waitForResponse('**/stream'),
    tab.getByRole('button', { name: 'Stop' }).click(),
  ])
  example.streamAtUsualPace()
  await expect.poll(example.output).toContain('the model was stopped')
  for (const each of [page, tab]) {
    await each.locator('[aria-busy=false]').waitFor()
    expect([await shown(each), await each.locator('#problem').textContent()]).toEqual([
      'Nothing is lost. ',
      '',
    ])
  }
}

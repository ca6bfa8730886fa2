import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { expect } from 'vitest'
import { EXAMPLES, startExample } from './example.ts'

export const ANSWER = readFileSync(join(EXAMPLES, 'streamed-answer/answer.txt'), 'utf8').trim()
const WORDS = ANSWER.split(/\s+/)

/** Makes each pause between two words take a byte from standard input. Once that is closed, pauses take their usual time. */
const WORD_GATE = `
  import { syncBuiltinESMExports } from 'node:module'
  import timers from 'node:timers/promises'
  const { setTimeout: sleep } = timers
  const chunks = process.stdin[Symbol.asyncIterator]()
  let allowed = 0
  timers.setTimeout = async (ms) => {
    if (allowed === 0) allowed = (await chunks.next()).value?.length ?? 0
    if (allowed === 0) await sleep(ms)
    else allowed--
  }
  syncBuiltinESMExports()`

/** Starts the streamed answer, held after its first sentence so that it cannot run ahead of a slow test. */
export async function startAnswer(variables: Record<string, string> = {}) {
  const { port, respPort, input } = await startExample('streamed-answer', {
    ...variables,
    NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(WORD_GATE)}`,
  })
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
    streamUntil,
    streamRest: () => allow(WORDS.length + 1),
    streamAtUsualPace: () => void input.end(),
  }
}

export const shown = async (page: Page) => (await page.locator('#answer').textContent()) ?? ''
export const see = (page: Page, text: string) =>
  page.locator('#answer', { hasText: text }).waitFor()

export async function ask(page: Page): Promise<string> {
  const response = page.waitForResponse('**/answers')
  await page.getByRole('button', { name: 'Ask' }).click()
  const { channel } = (await (await response).json()) as { channel: string }
  await see(page, 'Nothing is lost.')
  return channel
}

export async function expectWholeAnswer(page: Page): Promise<void> {
  await page.locator('#answer[aria-busy=false]').waitFor()
  expect(await page.locator('#problem').textContent()).toBe('')
  expect(await shown(page)).toBe(ANSWER)
}

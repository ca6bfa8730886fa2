/** During a deploy, a browser has tabs of both releases, and either may load the other's worker script. */
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { launchChromium } from '../../browser/chromium.ts'
import { startTabsSite } from '../../browser/five-tabs.ts'
import { extractCommit } from '../../compatibility/support/commits.ts'
import { folderWith } from '../../support/folder.ts'
import { ROOT } from '../../support/process.ts'
import { run } from '../../support/programs/packaged.ts'

const oldRoot = folderWith({}, afterAll)
let browser

beforeAll(async () => {
  extractCommit('6c552b1b', oldRoot)
  symlinkSync(join(ROOT, 'node_modules'), join(oldRoot, 'node_modules'), 'junction')
  await run(oldRoot, process.execPath, ['scripts/ensure-built.mjs', 'client'])
  browser = await launchChromium()
  return () => browser.close()
})

test.each([
  ['a page of 0.5.0 beside five tabs', 'new', 'old'],
  ['a page of 0.5.0 that loads the new worker script', 'new', 'new'],
  ['five tabs that load the worker script of 0.5.0', 'old', 'old'],
])('%s: all stay live through 20 drops, a sign-out and a sign-in', async (_name, worker, ofOld) => {
  const site = await startTabsSite(browser, oldRoot)
  for (let count = 0; count < 5; count++) {
    await site.open('new', worker)
    await site.expectDelivery()
  }
  await site.open('old', ofOld)
  await site.expectDelivery()
  await site.drop(20)
  expect(site.sockets().length).toBe(2)
  await site.signOutAndIn()
})

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, test, vi } from 'vitest'
import { launchChromium } from '../../browser/chromium.ts'
import { describeChatHooks } from '../../browser/use-chat.suite.ts'
import { expectSameAnswers, STRIDES } from '../../property/answers/comparison.ts'
import { COVERING_SEEDS } from '../../property/answers/script.ts'
import { folderWith } from '../../support/folder.ts'
import { pinned } from '../../support/programs/packaged.ts'
import { scaled } from '../../support/model/scale.ts'
import { AI_SDKS, installSdk } from './ai-sdks.ts'
import { installPacked } from './install-packed.ts'

const KIT = `
  export { Chat } from '@ai-sdk/react'
  export * as ai from 'ai'
  export { respcast } from 'respcast'
  export { RespcastChatTransport } from 'respcast/ai'
  export { answerChannels, answerRoutes } from 'respcast/answers'
  export { connect } from 'respcast/client'`

const modules = { ai: 'respcast/ai', aiReact: 'respcast/ai/react', react: 'respcast/react' }

const ANSWERS = [
  ...COVERING_SEEDS.map((seed) => [seed, STRIDES.inEveryWay]),
  ...Array.from({ length: scaled(20) }, (_, index) => [index + 1, STRIDES.once]),
]

describe.each(AI_SDKS)('answers with the installed package and %s', (...sdk) => {
  let root, kit, browser

  beforeAll(async () => {
    root = folderWith({}, afterAll)
    await installPacked(root, pinned('react', 'react-dom'))
    await installSdk(root, sdk)
    // Within node_modules, Vitest leaves the imports to Node.js.
    const entry = join(root, 'node_modules/kit.mjs')
    writeFileSync(entry, KIT)
    kit = { ...(await import(entry)), version: Number(/\d+/.exec(sdk[0])) }
    vi.stubGlobal('AI_SDK_LOG_WARNINGS', false)
    browser = await launchChromium()
    return async () => {
      vi.unstubAllGlobals()
      await browser.close()
    }
  })

  test.each(ANSWERS)(
    'answer %i, interrupted at each chunk, ends as with DefaultChatTransport',
    (seed, stride) => expectSameAnswers(kit, seed, stride),
    600_000,
  )

  describe('in React', () => {
    describeChatHooks(() => ({ browser, kit, modules, root }))
  })
})

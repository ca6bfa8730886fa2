import { fileURLToPath } from 'node:url'
import { respcast } from '../../server/index.ts'
import * as answers from '../../server/backend/answers/index.ts'
import { describeInChromium } from './chromium.ts'
import { describeChatHooks } from './use-chat.suite.ts'

const source = (name) => fileURLToPath(new URL(`../../web/${name}/index.ts`, import.meta.url))
const modules = { ai: source('ai'), aiReact: source('ai/react'), react: source('bindings/react') }

describeInChromium('answers in React', (browser) => {
  describeChatHooks(() => ({ browser: browser(), kit: { ...answers, respcast }, modules }))
})

import { expect, onTestFinished, test } from 'vitest'
import { defineChannels } from '../../../server/backend/index.ts'
import { startApplication, tokenRequest } from '../../support/application/declared.ts'
import { connectPages, PAGE_TRANSPORTS } from '../../support/client/fallback-client.ts'

const open = { subscribe: () => true, publish: () => true }
const channels = defineChannels({
  recorded: { history: true, ...open },
  anonymous: { history: { sender: false }, ...open },
  plain: open,
})
const NAMES = ['recorded', 'anonymous', 'plain']

test.each(PAGE_TRANSPORTS)(
  "over %s, a message counts as the backend's only where senders are recorded",
  async (transport) => {
    const { respcast, origin, route, page } = await startApplication(channels)
    const token = await (await route(tokenRequest(NAMES))).text()
    const tabs = connectPages(transport, `${origin}/respcast`, { token, appDefaults: true })
    onTestFinished(() => tabs.forEach((tab) => tab.close()))
    const seen = tabs.map(() => new Map())
    for (const [at, tab] of tabs.entries()) {
      for (const name of NAMES) {
        const note = ({ data, isFromBackend }) => seen[at].set(`${name} ${data}`, isFromBackend)
        await tab.subscribe(name, note).caughtUp
      }
    }
    const { client } = page('bob')
    for (const name of NAMES) {
      await client.publish(name, 'page', { retry: true })
      await respcast.publish(name, 'backend')
    }
    await expect.poll(() => seen.map(({ size }) => size)).toEqual([6, 6])
    const trusted = seen.map((all) => [...all].flatMap(([key, is]) => (is ? key : [])))
    expect(trusted).toEqual([['recorded backend'], ['recorded backend']])
  },
)

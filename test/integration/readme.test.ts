import { createClient } from '@redis/client'
import { expect, onTestFinished, test } from 'vitest'
import { defineChannels } from '../../server/backend/index.ts'
import { attach } from '../../server/index.ts'
import { listeningServer, workingFolder } from '../support/application/attached.ts'
import { tokenRequest } from '../support/application/declared.ts'
import { connectBrowser } from '../support/client/browser-client.ts'
import { run } from '../support/manual/answers-guide.ts'
import { namedBlock } from '../support/manual/named-blocks.ts'
import { freePort } from '../support/network/free-port.ts'

test("the README's page shows what its backend publishes, until the channel is closed", async () => {
  const [declaration] = /defineChannels\(\{.*?^\}\)/ms.exec(namedBlock('README.md', 'server.mjs'))
  workingFolder()
  const [server, port] = [await listeningServer(), await freePort()]
  const channels = await run(`return ${declaration}`, { defineChannels })
  const respcast = await attach(server, { channels, directives: { port } })
  onTestFinished(() => respcast.close())
  const route = respcast.tokenRoute({ user: () => 'ann' })
  const client = connectBrowser(`ws://127.0.0.1:${server.address().port}/respcast/ws`, {
    authorize: async (wish) => (await route(tokenRequest(wish.channels))).text(),
  })
  onTestFinished(() => client.close())

  const [shown, output] = [[], { value: '' }]
  const document = {
    body: { append: (text) => shown.push(text) },
    createElement() {},
    querySelector: () => output,
  }
  const [, script] = /^  import .*?$(.*)<\/script>/ms.exec(namedBlock('README.md', 'index.html'))
  await run(script, { connect: () => client, document })
  await expect.poll(() => output.value).toBe('live')
  await run(namedBlock('README.md', 'publish.mjs').replace('6380', port), { createClient })
  await expect.poll(() => shown).toEqual(['Shipped'])
  await respcast.closeChannel('user:ann', { seconds: 600 })
  await expect.poll(() => output.value).toBe('denied')
})

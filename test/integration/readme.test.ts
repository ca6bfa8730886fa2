import { readFileSync } from 'node:fs'
import { join } from 'node:path'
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
import { ROOT } from '../support/process.ts'

test("the README's first lines work with the server and the client of its sample", async () => {
  const [subscribe, publish, revoke] = readFileSync(join(ROOT, 'README.md'), 'utf8')
    .matchAll(/^- \*\*An? .*: `(.*)`$/gm)
    .map(([, line]) => line)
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
  const redis = await createClient({ url: `redis://127.0.0.1:${port}` }).connect()
  onTestFinished(() => redis.destroy())

  const shown = []
  const subscription = await run(`return [${subscribe}]`, {
    client,
    alert: (text) => shown.push(text),
  })
  await subscription[0].ready
  await run(publish, { redis })
  await expect.poll(() => shown).toEqual(['Hello'])
  expect(revoke).toContain(`close-channel ${subscription[0].name} `)
})

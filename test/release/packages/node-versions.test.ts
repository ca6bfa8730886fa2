import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { run } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'
import { installPacked } from './install-packed.ts'

/** Starts the plugin, connects to it, and hears what the process publishes. */
const PROGRAM = `
  import fastify from 'fastify'
  import { WebSocket } from 'ws'
  import { respcast } from 'respcast'
  import { connect } from 'respcast-client'
  const app = fastify()
  await app.register(respcast, {
    directives: {
      port: '0',
      'http-bind': '127.0.0.1',
      'ws-password-auth': 'yes',
      user: [['reader', 'on', '>a-long-password', '&news', '+subscribe']],
    },
  })
  const address = await app.listen({ host: '127.0.0.1', port: 0 })
  const client = connect(address.replace('http', 'ws') + '/ws', {
    codec: 'text',
    login: { user: 'reader', password: 'a-long-password' },
    WebSocket: globalThis.WebSocket ?? WebSocket,
  })
  const news = client.subscribe('news')
  await news.ready
  app.respcast.publish('news', 'hello')
  for await (const { data } of news) {
    console.log(process.version, data)
    break
  }
  client.close()
  await app.close()
`

describe('the packed packages', () => {
  let folder: string

  beforeAll(async () => {
    folder = folderWith({}, afterAll)
    await installPacked(folder, [])
    writeFileSync(join(folder, 'program.mjs'), PROGRAM)
  })

  test.each(['20', '22', '24', '26'])('serve and connect on Node.js %s', async (version) => {
    const withNode = (...command) => run(folder, join(ROOT, '.ci/with-node'), [version, ...command])
    const { stdout } = await withNode('node', 'program.mjs')
    expect(stdout).toMatch(new RegExp(`^v${version}\\.\\d+\\.\\d+ hello\\n$`))
    const cli = await withNode('node_modules/.bin/respcast', '--version')
    expect(cli.stdout).toMatch(/^respcast \d/)
  })
})

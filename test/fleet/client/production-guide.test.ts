import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { WebSocket } from 'ws'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { silentLog } from '../../../server/foundation/base/log.ts'
import { init } from '../../../server/host/cli/starter/init.ts'
import { loadConfig } from '../../../server/foundation/config/load.ts'
import { Config } from '../../../server/foundation/config/store.ts'
import { RespcastServer } from '../../../server/host/server.ts'
import { mintToken } from '../../../server/access/token/mint.ts'
import { connect } from '../../../web/client/index.ts'
import { folderWith } from '../../support/folder.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'
import { TEST_SECRET } from '../../support/server.ts'
import { runHere } from '../../support/process.ts'
import { argvOf, IPV4_ONLY } from '../../support/core/settings.ts'

const ORIGIN = 'https://app.example.com'

/** The text that the guide's script writes to a file. */
function printed(file: string): string {
  const [, text] = namedBlock('docs/operate/production.md', 'configure').split(`${file} <<END\n`)
  return text!.slice(0, text!.indexOf('END\n'))
}

class PageSocket extends WebSocket {
  constructor(url: string, protocols: string[]) {
    super(url, protocols, { origin: ORIGIN })
  }
}

test("a page works with the production guide's configuration", async () => {
  const { upstream } = await RealFleet.start()
  const starter = folderWith()
  await runHere(starter, async () => init([starter]))
  const dir = folderWith({
    'jwt-secret': TEST_SECRET.toString(),
    'users.acl': readFileSync(join(starter, 'users.acl'), 'utf8'),
    'common.conf': printed('common.conf')
      .replace(':6379', `:${upstream.port}`)
      .replace('/etc/respcast/', '')
      .replace('$ORIGIN', ORIGIN),
  })
  const ports = argvOf({ ...IPV4_ONLY, dir, port: '0', 'http-port': '0', 'admin-port': '0' })
  const config = new Config(
    loadConfig({ argv: [join(dir, 'common.conf'), ...ports], env: {}, cwd: dir }),
  )
  const gateway = new RespcastServer({
    config,
    log: silentLog(),
    clock: systemClock,
    anyPort: true,
  })
  const { http, admin } = await gateway.start()
  onTestFinished(() => gateway.stop())
  await eventually(async () => (await fetch(`http://127.0.0.1:${admin}/readyz`)).status).toBe(200)
  expect((await fetch(`http://127.0.0.1:${http}/`)).status).toBe(404)

  const claims = { iss: config.text('jwt-issuer'), aud: 'respcast', sub: '42', claim: 'respcast' }
  const grants = { roles: ['member'] }
  const token = await mintToken(
    TEST_SECRET,
    { ...claims, lifetimeSeconds: 600, grants },
    systemClock,
  )
  const client = connect(`ws://127.0.0.1:${http}/ws`, { token, WebSocket: PageSocket })
  onTestFinished(() => client.close())

  // More rooms than a connection may hold at once.
  for (let batch = 0; batch < 6; batch++) {
    const rooms = Array.from({ length: 50 }, (_, at) => client.subscribe(`news:${batch}:${at}`))
    await Promise.all(rooms.map(({ ready }) => ready))
    for (const room of rooms) void room.unsubscribe()
  }
  const received: unknown[] = []
  await client.subscribe('user:42:inbox', ({ data }) => received.push(data), { codec: 'text' })
    .ready
  await upstream.ask('PUBLISH', 'user:42:inbox', 'hello')
  await eventually(() => received).toEqual(['hello'])
  await eventually(() => gateway.core.registry.channelCount('channel')).toBe(1)
  expect(gateway.core.aclLog.denied.command).toBe(0)
  await expect(client.subscribe('user:7:inbox').ready).rejects.toThrow(/user:7:inbox|permission/)
})

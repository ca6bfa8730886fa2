/** Rechecks of channels, with the clients and gateways of 0.4.0 and 0.5.0 beside the new ones. */
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import * as newClient from '../../../web/client/index.ts'
import { buildServer } from '../../compatibility/support/commits.ts'
import { startProcess } from '../../compatibility/support/server.ts'
import { newDirectory, serverForTest } from '../../compatibility/support/test-servers.ts'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'
import { settled, startApiServer, startRooms } from '../../support/application/rooms-application.ts'
import { folderWith } from '../../support/folder.ts'

const MERGING = ['--token-merge-revocations', 'yes']

describe.each([
  ['0.4.0', '47f8fe20'],
  ['0.5.0', '6c552b1b'],
])('beside %s', (_release, commit) => {
  const root = folderWith({}, afterAll)
  const clients = { new: newClient }
  beforeAll(async () => {
    await buildServer(commit, root)
    clients.old = await import(join(root, 'web/client/index.ts'))
  })

  async function startGateway(upstream, age) {
    const options =
      age === 'old'
        ? { dist: join(root, 'dist'), directives: MERGING }
        : { directives: [...MERGING, '--token-merge-channel-rechecks', 'yes'] }
    const gateway = await startApiServer({
      upstream: `redis://127.0.0.1:${upstream.port}`,
      ...options,
    })
    onTestFinished(() => gateway.stop())
    return gateway
  }

  async function startFleet() {
    const upstream = await upstreamForTest()
    return {
      upstream,
      new: await startGateway(upstream, 'new'),
      old: await startGateway(upstream, 'old'),
    }
  }

  test('every page regains its channel, and only a new one at a new gateway stays connected', async () => {
    const fleet = await startFleet()
    for (const [gateway, client] of [
      ['old', 'old'],
      ['old', 'new'],
      ['new', 'old'],
      ['new', 'new'],
    ]) {
      const app = await startRooms({
        server: fleet.new,
        pageServer: fleet[gateway],
        client: clients[client],
      })
      const [other, room] = await app.open('other', 'room')
      await app.calls.recheckChannel('room')
      await room.expectDelivery()
      await other.expectDelivery()
      expect(other.statuses.length === 1).toBe(gateway === 'new' && client === 'new')
      await app.expectRemoval(app.calls.recheckChannel)
    }
  })

  test.each(['old', 'new'])(
    'the %s client gets a new token although it only publishes',
    async (age) => {
      const fleet = await startFleet()
      const { backend, channel, connect, user } = await startRooms({
        server: fleet.new,
        client: clients[age],
      })
      const page = connect({ token: () => backend.token(user, { publish: [channel('form')] }) })
      let logins = 0
      page.on('accepted', () => logins++)
      await page.connect()
      await backend.recheckChannel(channel('form'))
      await settled(() => logins).toBe(2)
      expect(await page.publish(channel('form'), 'x')).toBe(0)
    },
  )

  test('rechecks are merged once the old gateway is gone, and an old one enforces the result', async () => {
    const fleet = await startFleet()
    const { backend, calls, channel, user } = await startRooms({ server: fleet.new })
    const stored = async () => (await backend.revocations()).revocations
    const mint = () => backend.token(user, { channels: [channel('room')] })
    for (const _ of [1, 2, 3]) await calls.recheckChannel('room')
    expect(await stored()).toHaveLength(3)

    await fleet.old.kill('SIGTERM')
    const token = await mint()
    await settled(() => calls.recheckChannel('room').then(stored)).toHaveLength(2)
    await calls.recheckChannel('room')
    // Only the summary is left to deny the token.
    await backend.undo((await stored()).find(({ by }) => by !== '').id)
    const old = await startGateway(fleet.upstream, 'old')
    const { connect } = await startRooms({ server: fleet.new, pageServer: old })
    await expect(connect({ token }).subscribe(channel('room')).ready).rejects.toMatchObject({
      prefix: 'NOPERM',
    })
    await connect({ token: await mint() }).subscribe(channel('room')).ready
    expect(await old.readiness()).toMatchObject({ isReady: true })
  })

  test('each release opens the log of the other', async () => {
    const dir = newDirectory()
    const startOld = async () => {
      const server = await startProcess(root, { dir })
      onTestFinished(() => server.stop())
      return server
    }
    const list = (server) => server.run('TOKEN', 'REVOCATIONS')
    const idsAt = async (server) => (await list(server)).map(({ id }) => id)
    const revoke = (server, line) => server.run('TOKEN', 'REVOKE', ...line.split(' '))
    const old = await startOld()
    for (const target of ['SUB 42', 'CHANNEL a FOR SUB 42', 'CHANNEL a'])
      await revoke(old, `${target} BEFORE NOW`)
    const before = await idsAt(old)
    await old.stop()

    const current = await serverForTest({ dir })
    expect(await idsAt(current)).toEqual(before)
    await current.run('CONFIG', 'SET', 'token-merge-channel-rechecks', 'yes')
    for (const _ of [1, 2, 3, 4]) await revoke(current, 'CHANNEL b BEFORE NOW PURPOSE RECHECK')
    const merged = await idsAt(current)
    expect(merged).toHaveLength(before.length + 2)
    await current.stop()
    expect(await idsAt(await startOld())).toEqual(expect.arrayContaining(merged))
  })
})

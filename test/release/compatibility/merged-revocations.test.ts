import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { runOperation } from '../../../server/api/run.ts'
import type { Link } from '../../../shared/operations/operation.ts'
import { listOf, textOf } from '../../../shared/protocol/resp/shape.ts'
import { Line } from '../../bench/volume/line.ts'
import { buildServer } from '../../compatibility/support/commits.ts'
import { ADMIN, startProcess, type Server } from '../../compatibility/support/server.ts'
import { outcomeOf } from '../../compatibility/support/state.ts'
import { newDirectory, serverForTest } from '../../compatibility/support/test-servers.ts'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'
import type { PlainMap } from '../../support/wire/ask.ts'
import { folderWith } from '../../support/folder.ts'
import { askNode } from '../../support/topologies/ask-node.ts'

const WAIT = ['WAIT', 'ALL', '20000']
const PATIENCE = { timeout: 30_000, interval: 50 }

const oldRoot = folderWith({}, afterAll)
beforeAll(() => buildServer('c8db7b7e', oldRoot))

const token = (server: Server, line: string) => server.run('TOKEN', ...line.split(' '), ...WAIT)

async function idsAt(server: Server): Promise<number[]> {
  const records = (await server.run('TOKEN', 'REVOCATIONS', 'SUB', '42')) as readonly PlainMap[]
  return records.map(({ id }) => Number(id))
}

test('merging starts after an upgrade from 0.3.0, and loses nothing in a mixed fleet', async () => {
  const upstream = await upstreamForTest()
  const startOld = async (name: string, dir: string): Promise<Server> => {
    const server = await startProcess(oldRoot, { dir, name, upstreamPort: upstream.port })
    onTestFinished(() => server.stop())
    return server
  }
  const startNew = (name: string, dir: string): Promise<Server> => {
    appendFileSync(join(dir, 'respcast.conf'), 'token-merge-revocations yes\n')
    return serverForTest({ dir, name, upstreamPort: upstream.port })
  }
  const stored = async (): Promise<number> => {
    const keys = listOf(await askNode(upstream, 'HKEYS', '{respcast:default}:state')).map(textOf)
    return keys.filter((key) => key.startsWith('r:')).length
  }
  let cutoff = Math.floor(Date.now() / 1000) - 1_000
  const signOut = (server: Server) => token(server, `REVOKE SUB 42 BEFORE ${++cutoff * 1000}`)
  const expectCutoff = async (iat: number, ...servers: Server[]): Promise<void> => {
    for (const server of servers) {
      expect(await outcomeOf(server, { claims: { sub: '42', iat } })).toBe(
        '-WRONGPASS token revoked',
      )
      expect(await outcomeOf(server, { claims: { sub: '42', iat: iat + 1 } })).toBe('accepted')
    }
  }

  const oldDisk = newDirectory()
  let old = await startOld('old', oldDisk)
  const a = await startNew('a', newDirectory())
  for (const server of [old, a, old, a, a]) await signOut(server)
  expect([(await idsAt(a)).length, (await idsAt(old)).length]).toEqual([5, 5])

  await old.stop()
  const b = await startNew('b', newDirectory())
  for (let i = 0; i < 30; i++) await Promise.all([signOut(a), signOut(b)])
  await signOut(a)
  await expect.poll(stored, PATIENCE).toBe(2)
  expect(await idsAt(b)).toEqual(await idsAt(a))

  // It brings back the five records that were merged meanwhile.
  old = await startOld('old', oldDisk)
  const empty = await startOld('empty', newDirectory())
  await expectCutoff(cutoff, a, b, old, empty)
  await token(old, `UNREVOKE ${(await idsAt(a)).at(-1)}`)
  await expectCutoff(cutoff - 1, a, b, old, empty)

  await Promise.all([old.stop(), empty.stop()])
  await askNode(upstream, 'FLUSHALL')
  await expect.poll(stored, PATIENCE).toBe(2)
  const upgraded = await startNew('old', oldDisk)
  await expectCutoff(cutoff - 1, upgraded)
  expect(await idsAt(upgraded)).toHaveLength(1)
})

test("the command line's operations list the revocations of a server without pages", async () => {
  const old = await startProcess(oldRoot, { dir: newDirectory() })
  onTestFinished(() => old.stop())
  for (const target of ['SUB 42', 'JTI t']) await token(old, `REVOKE ${target}`)
  const line = new Line(old.port)
  await line.ask('AUTH', ...ADMIN)
  const link: Link = {
    send: (command) =>
      line.ask(...command).catch(({ message }: Error) => ({ type: 'error', message })),
  }
  expect(await runOperation('revocations', {}, link)).toMatchObject({
    revocations: [{ kind: 'sub' }, { kind: 'jti' }],
  })
  expect(await runOperation('explain', { user: '42', channel: 'a' }, link)).toMatchObject({
    revocations: [{ kind: 'sub' }],
  })
})

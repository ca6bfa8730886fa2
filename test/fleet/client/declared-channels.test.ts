import { expect, onTestFinished, test, vi } from 'vitest'
import { defineChannels } from '../../../server/backend/index.ts'
import { openPage, startApplication } from '../../support/application/declared.ts'
import { Node } from '../../support/topologies/node.ts'

test('embedded processes with declared channels need only an upstream and a secret', async () => {
  const upstream = await Node.start()
  onTestFinished(() => upstream.stop())
  vi.stubEnv('RESPCAST_JWT_SECRET', 'x'.repeat(32))
  onTestFinished(() => void vi.unstubAllEnvs())
  const members = new Set(['1', '2'])
  const channels = defineChannels({
    'org:{id}': { history: true, presence: true, subscribe: (_user, { id }) => members.has(id) },
  })
  const options = { directives: { upstream: `redis://127.0.0.1:${upstream.port}` } }
  const [one, other] = [
    await startApplication(channels, options),
    await startApplication(channels, options),
  ]
  const { client } = openPage(`${other.origin}/respcast`, one.route)
  client.on('denied', () => undefined)
  const seen = []
  const [kept, lost] = ['org:1', 'org:2'].map((name) =>
    client.subscribe(name, ({ data }) => seen.push(data)),
  )
  await Promise.all([kept.caughtUp, lost.caughtUp])
  await expect.poll(async () => (await one.respcast.members('org:1')).members).toHaveLength(1)
  members.delete('2')
  await one.respcast.recheck('ann')
  for (const name of ['org:2', 'org:1']) await one.respcast.publish(name, name)
  await expect.poll(() => [lost.status, seen]).toEqual(['denied', ['org:1']])
})

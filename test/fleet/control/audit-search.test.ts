import { expect, test } from 'vitest'
import { newDirectory, serverForTest } from '../../compatibility/support/test-servers.ts'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'

test('a gateway with a new disk finds earlier bans at the others, and active ones without them', async () => {
  const { port: upstreamPort } = await upstreamForTest()
  const first = await serverForTest({ dir: newDirectory(), name: 'first', upstreamPort })
  await first.operate('ban', { user: '42', reason: 'lifted' })
  await first.operate('unban', { user: '42' })
  await first.operate('ban', { user: '42', reason: 'active' })
  const second = await serverForTest({ dir: newDirectory(), name: 'second', upstreamPort })
  const search = () => second.run('RESPCAST', 'AUDIT', 'USER', '42')
  await expect
    .poll(search)
    .toMatchObject([{ reason: 'active' }, { action: 'unrevoke' }, { reason: 'lifted' }])
  await first.stop()
  expect(await search()).toMatchObject([{ reason: 'active' }])
})

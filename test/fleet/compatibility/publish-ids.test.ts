import { describe, expect, test } from 'vitest'
import { ONCE_CHANNEL, publishOnce } from '../../compatibility/support/publish-ids.ts'
import {
  oldDisk,
  oldUpstream,
  recordedGateways,
} from '../../compatibility/support/recorded-gateway.ts'
import { mint } from '../../compatibility/support/state.ts'
import { serverForTest } from '../../compatibility/support/test-servers.ts'
import { plain } from '../../support/wire/ask.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { askNode } from '../../support/topologies/ask-node.ts'

const HOUR_MS = 3_600_000

const gateways = recordedGateways().filter(({ publishes }) => publishes.length > 0)

describe.each(gateways)('publish ids of $release, with $variant entries', (recorded) => {
  async function open(stoppedForMs?: number) {
    const upstream = await oldUpstream(recorded, stoppedForMs)
    const gateway = await serverForTest({ dir: oldDisk(recorded), upstreamPort: upstream.port })
    const token = await mint({ claims: { sub: 'reader', respcast: { channels: ['*'] } } })
    const reader = await LineConnection.open(gateway.port, token)
    reader.raw.command('SUBSCRIBE', ONCE_CHANNEL)
    await expect.poll(() => reader.pushes('subscribe')).toHaveLength(1)
    const delivered = () => reader.pushes('message').map(([, , payload]) => payload)
    return { upstream, gateway, delivered }
  }

  test('answers a repeat as the release did without delivering it, and rejects another payload', async () => {
    const { gateway, delivered } = await open()
    for (const publish of recorded.publishes) {
      expect({ reply: await publishOnce(gateway, publish) }).toMatchObject({ reply: publish.reply })
      const reused = await publishOnce(gateway, { ...publish, payload: 'other' })
      expect(JSON.stringify(reused)).toContain('KEYREUSED')
    }
    await gateway.run('XPUBLISH', 'new', ONCE_CHANNEL, 'new')
    await expect.poll(delivered).toEqual(['new'])
  })

  test('removes the ids once their window has ended', async () => {
    const { upstream, gateway, delivered } = await open(HOUR_MS)
    await gateway.run('XPUBLISH', '1', ONCE_CHANNEL, 'again')
    await expect.poll(delivered).toEqual(['again'])
    const [key = ''] = plain(await askNode(upstream, 'KEYS', '*:ids')) as string[]
    expect(plain(await askNode(upstream, 'HGET', key, 'total'))).toBe('1')
  })
})

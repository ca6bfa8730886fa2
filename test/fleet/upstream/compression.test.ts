import { test } from 'vitest'
import {
  COMPRESSING,
  expectCompression,
} from '../../integration/core/delivery/expect-compression.ts'
import { gatewayOn } from '../../support/upstream/gateway-on.ts'
import { RealFleet } from '../../support/upstream/real-fleet.ts'

test('a gateway compresses messages, replays and history replies', async () => {
  const { upstream } = await RealFleet.start()
  const gateway = await gatewayOn({ url: `redis://127.0.0.1:${upstream.port}` }, COMPRESSING)
  await expectCompression(gateway.wsUrl, { token: await gateway.mint('42', { channels: ['*'] }) })
})

import { expect, test } from 'vitest'
import { LOSS_LINES } from '../../../server/foundation/base/log.ts'
import { recordedLog } from '../../support/core/recorded-log.ts'
import { tokenFor } from '../../support/token/tokens.ts'
import { coreWithUpstream } from '../../support/upstream/fake-broker.ts'

test.each([false, true])(
  'warns of dropped session events if the upstream is full: %s',
  async (isFull) => {
    const { log, lines } = recordedLog()
    const { server: core, upstream } = coreWithUpstream({ 'notify-events': 'sessions' }, log)
    upstream.isFull = isFull
    const page = core.connect({ transport: 'websocket', token: tokenFor({ channels: ['*'] }) })
    await page.settled()
    page.client.peerClosed()
    core.turn.end()
    expect(upstream.inFlight).toHaveLength(isFull ? 0 : 2)
    expect(lines.filter(({ msg }) => msg === LOSS_LINES.sessionEvents.text)).toHaveLength(
      isFull ? 1 : 0,
    )
  },
)

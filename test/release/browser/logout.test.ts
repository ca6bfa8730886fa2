import { expect, onTestFinished, test } from 'vitest'
import { tokenMinter } from '../../support/token/minter.ts'
import { describeInChromium } from '../../browser/chromium.ts'
import { openHarness, TRANSPORTS } from '../../browser/transports.ts'
import { RealFleet } from '../../support/upstream/real-fleet.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../../support/server.ts'

const minter = tokenMinter({ issuer: TEST_ISSUER, audience: TEST_AUDIENCE, secret: TEST_SECRET })

describeInChromium('a logout with BEFORE at another gateway', (browser) => {
  test('denies earlier tokens and accepts one of the next millisecond, over every transport', async () => {
    const fleet = await RealFleet.start()
    const [left, right] = await Promise.all([fleet.add('left'), fleet.add('right')])
    const logoutMs = Date.now()
    await left.ask(`TOKEN REVOKE SUB joe BEFORE ${logoutMs} WAIT ALL 20000`)

    for (const [name, transport] of Object.entries(TRANSPORTS)) {
      const page = await openHarness(browser(), right.httpPort, transport)
      onTestFinished(() => page.close())
      const logIn = async (issuedAtMs: number): Promise<unknown> =>
        page.evaluate(`{
          const client = start('${await minter.mint({ sub: 'joe', channels: ['news'], issuedAtMs })}')
          client.connect().then(() => 'online', String).finally(() => client.close())
        }`)
      expect(await logIn(logoutMs - 1), name).toBe(
        'DeniedError: Connection denied: revoked: token revoked',
      )
      expect(await logIn(logoutMs + 1), name).toBe('online')
    }
  })
})

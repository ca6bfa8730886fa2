import { expect, test } from 'vitest'
import type { Connection } from '../../server/net/transport/connection.ts'
import { connectSessions } from '../support/core/socketless-sessions.ts'
import { startServer } from '../support/server.ts'
import { describeInChromium } from './chromium.ts'
import { ADMIN, openConsole } from './console-page.ts'

describeInChromium('the console with more connections than it loads', (browser) => {
  test('says so, and lets the server search', async () => {
    const server = await startServer({ directives: { user: [[...ADMIN]] } })
    const connections: Connection[] = []
    const token = await server.mint('crowd', { channels: ['news'] })
    const last = await server.mint('needle', { channels: ['news'] })
    await connectSessions(server, connections, 2_010, (at) =>
      Promise.resolve({ token: at === 2_009 ? last : token, channels: ['news'] }),
    )
    const console = await openConsole(browser(), server)
    try {
      await console.logIn()
      await console.waitFor('status', 'Online as admin')
      await console.goTo('connections')
      await console.waitFor('unloaded', '11 more connections not listed')
      await console.page.getByRole('searchbox').fill('NEEDLE')
      await console.page.getByRole('row').filter({ hasText: 'jwt:needle' }).waitFor()
      expect(await console.page.getByTestId('unloaded').count()).toBe(0)
      await console.page.getByRole('searchbox').fill('')
      await console.button('Load more').click()
      await console.page.getByRole('status').filter({ hasText: '2,011' }).waitFor()
    } finally {
      await console.page.close()
      for (const connection of connections) connection.peerClosed()
      await server.stop()
    }
  })
})

import { expect, onTestFinished, test } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'
import { makeCertificates } from '../../support/network/certificates.ts'
import { startPlatform } from '../../support/platform/platform.ts'
import { ADMIN, VARIABLES } from '../../support/platform/variables.ts'
import { describeInChromium } from '../../browser/chromium.ts'
import { ConsolePage } from '../../browser/console-page.ts'

describeInChromium('on a hosting platform', (browser) => {
  test('a page and the console share one HTTPS port, and no secret reaches the console', async () => {
    const certificates = await makeCertificates()
    onTestFinished(() => certificates.remove())
    const platform = await startPlatform(certificates.server)
    await platform.deploy({ ...VARIABLES, ...ADMIN, RESPCAST_ORIGINS: platform.url })
    const context = await browser().newContext({ ignoreHTTPSErrors: true })
    onTestFinished(() => context.close())
    const [visitor, page] = [await context.newPage(), await context.newPage()]
    const token = await createBackend({ env: VARIABLES }).token('42', { channels: ['room:7'] })
    await visitor.goto(`${platform.url}/readyz`)
    await visitor.evaluate(
      `import('/client/client.js').then(({ connect }) => connect('/ws', { token: '${token}' }).subscribe('room:7', () => {}).ready)`,
    )

    let received = ''
    page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => (received += payload.toString())),
    )
    const console = new ConsolePage(page, { adminPort: platform.port })
    await page.goto(`${platform.url}/admin`)
    await console.submitLogin('admin', ADMIN.RESPCAST_ADMIN_PASSWORD)
    await console.waitFor('status', 'Online as admin')
    await page.reload()
    for (const [view, text] of [
      ['overview', 'Connections'],
      ['connections', 'jwt:42'],
      ['users', 'browsers'],
      ['configuration', 'REDIS_URL'],
      ['health', 'redis://127.0.0.1'],
    ]) {
      await console.goTo(view)
      await console.waitFor(`view-${view}`, text)
    }
    // The replies of CONFIG GET and INFO.
    for (const text of ['upstream-password', 'upstream:redis://']) expect(received).toContain(text)
    expect(received + platform.log()).not.toContain('canary')
    expect(console.complaints).toEqual([])
  })
})

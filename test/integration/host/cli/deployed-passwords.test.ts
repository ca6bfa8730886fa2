import { expect, onTestFinished, test } from 'vitest'
import { createBackend } from '../../../../server/backend/index.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { respcast } from '../../../support/process.ts'
import {
  AWKWARD_PASSWORDS,
  startComposeGateway,
} from '../../../support/programs/compose-gateway.ts'
import { TEST_SECRET } from '../../../support/server.ts'
import { variants } from '../../../support/variants.ts'

test.each(variants([...AWKWARD_PASSWORDS, '"enclosed"', ' spaces ', 'two\nlines\\\n and more']))(
  'deploy/compose lets both of its users in with the password %j',
  async (password) => {
    const { url, logsIn } = await startComposeGateway(password)
    expect(await logsIn('default', password)).toBe(true)
    expect(await createBackend({ url, password }).publish('news', 'hello')).toBe(0)
    expect(await logsIn('backend', password.slice(0, -1))).toBe(false)
  },
)

test('deploy/compose rejects backend with the result of escapes in its password', async () => {
  const { logsIn } = await startComposeGateway(String.raw`an \"escaped\" \\ password`)
  expect(await logsIn('backend', 'an "escaped" \\ password')).toBe(false)
})

test.each(variants(AWKWARD_PASSWORDS))(
  '--platform lets backend in with the password %j',
  async (password) => {
    const port = await freePort()
    const env = {
      PORT: `${port}`,
      RESPCAST_PASSWORD: password,
      RESPCAST_ADMIN_PASSWORD: `admin ${password}`,
      RESPCAST_JWT_SECRET: TEST_SECRET.toString(),
      RESPCAST_ORIGINS: 'https://app.example',
      RESPCAST_CHANNELS: 'news',
    }
    const args = ['--platform', '--dir', '.', '--http-bind', '127.0.0.1']
    await respcast({ onEnd: onTestFinished }, args, { env }).says('ready to accept connections')
    const backend = createBackend({ url: `http://127.0.0.1:${port}`, env })
    expect(await backend.publish('news', 'hello')).toBe(0)
  },
)

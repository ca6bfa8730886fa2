import { expect, onTestFinished, test } from 'vitest'
import { backendUser, commandWith, envOf } from '../../support/programs/command-env.ts'
import { startServer } from '../../support/server.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'

test.each([
  ['supports history', '', 0, /^ok +upstream .*including history.*^ok +round-trip/ms],
  [
    'evicts any key',
    'maxmemory 50mb\nmaxmemory-policy allkeys-lru',
    1,
    /^FAILED +upstream .*maxmemory-policy/ms,
  ],
  ['lacks a command', 'rename-command RPUSH ""', 1, /^FAILED +upstream .*history needs .*RPUSH/m],
  [
    'denies a command',
    'user default on nopass ~* &* +@all -rpush',
    1,
    /^FAILED +upstream .*history needs \+rpush/m,
  ],
])('doctor reports an upstream that %s', async (_what, configuration, code, line) => {
  const upstream = await startStandalone({ configuration })
  onTestFinished(() => upstream.stop())
  const gateway = await startServer({
    directives: {
      upstream: upstream.url,
      history: 'room:*',
      'http-api': 'yes',
      user: [backendUser()],
    },
  })
  onTestFinished(() => gateway.stop())
  await expect
    .poll(() => commandWith(envOf(gateway), 'doctor'), { timeout: 30_000, interval: 500 })
    .toMatchObject({ code, output: expect.stringMatching(line) })
})

import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { folderWith } from '../../../../support/folder.ts'
import { NOW, tokenFor } from '../../../../support/token/tokens.ts'
import { revocable } from './support.ts'

const GRANTS = { subscribe: ['room:7'] }
const settling = (seconds) => ({ iat: NOW + seconds, respcast_settle: true })

async function start(path, afterMs = 0) {
  const started = revocable({ 'token-log-file': path, 'auth-failure-delay': '0' })
  started.server.clock.advance(afterMs)
  await started.server.openRevocations(false)
  onTestFinished(() => started.server.stop())
  return started
}

test.each(['a new', 'no'])('with %s token log, earlier settling tokens expire', async (kind) => {
  const { session, token } = await start(kind === 'no' ? '' : join(folderWith(), 'token.log'))
  await expect(session(GRANTS, settling(-6))).rejects.toThrow('token expired')
  expect(await token(`EXPLAIN ${tokenFor(GRANTS, settling(-6))}`)).toMatch(
    /older than the token log.*issue a new token/s,
  )
  // A slow minting clock, and a client that cannot refresh.
  await session(GRANTS, settling(-4))
  await session(GRANTS, { iat: NOW - 60 })
})

test('a restart revives none of them, and keeps the later ones', async () => {
  const path = join(folderWith(), 'token.log')
  await (await start(path)).server.stop()
  const { session } = await start(path, 60_000)
  await expect(session(GRANTS, settling(-6))).rejects.toThrow('token expired')
  await session(GRANTS, settling(1))
})

test('a clock that was ahead at the first start locks no new token out', async () => {
  const path = join(folderWith(), 'token.log')
  await (await start(path, 86_400_000)).server.stop()
  const { session } = await start(path)
  expect((await session(GRANTS, settling(0))).client.closed).toBe(false)
})

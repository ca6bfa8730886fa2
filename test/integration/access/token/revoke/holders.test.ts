import { expect, test } from 'vitest'
import { PURPOSE_CODES } from '../../../../../server/access/token/revoke/revocation.ts'
import { RECHECK_PING } from '../../../../../shared/protocol/recheck-ping.ts'
import { countOperations } from '../../../../support/core/count-operations.ts'
import { command } from '../../../../support/core/test-core.ts'
import { NOW, revocationOrder, tokenFor } from '../../../../support/token/tokens.ts'
import { revocable } from '../../../../unit/access/token/revoke/support.ts'

const recheck = (target) => `REVOKE CHANNEL ${target} BEFORE NOW LIVE PURPOSE RECHECK`

test.each([
  ['doc:1', { subscribe: ['doc:1'] }, true],
  ['doc:1', { publish: ['doc:1'] }, true],
  ['doc:1', { presence: ['doc:1'] }, true],
  ['doc:1', { channels: ['*'] }, true],
  ['doc:1', { channels: ['d?c:*'] }, true],
  ['doc:1', { channels: ['*:1'] }, true],
  ['doc:*', { channels: ['doc:1'] }, true],
  ['doc:*', { channels: ['doc:1:*'] }, true],
  ['doc:\\*', { channels: ['doc:\\*'] }, true],
  ['doc:\\*', { channels: ['doc:1'] }, false],
  ['doc:1', { channels: ['doc:12', 'doc:1:*', '*:2'] }, false],
])('a recheck of %s tells a session with %j: %s', async (target, grants, isTold) => {
  const { session, token } = revocable()
  const before = await session(grants)
  await token(recheck(target))
  const after = await session({})
  const texts = [before.read(), await after.sendAndWait('AUTH', 'jwt', tokenFor(grants))]
  expect(texts.map((text) => text.includes('outdated'))).toEqual([isTold, isTold])
})

test('a recheck follows the edits of a role, also for sessions that share it', async () => {
  const { server, session, token } = revocable()
  server.setUser('role:a', 'resetchannels &old +publish')
  const [gone, client] = [await session({ roles: ['a'] }), await session({ roles: ['a'] })]
  gone.connection.peerClosed()
  server.setUser('role:a', 'resetchannels &new')
  await token(recheck('old'))
  expect(client.read()).not.toContain('outdated')
  await token(recheck('new'))
  expect(client.read()).toContain('outdated')
})

test.each(['nobody:1', 'nobody:\\*'])(
  'a recheck of %s and its expiry cost no more with more sessions',
  async (target) => {
    const costWith = async (count) => {
      const { server, admin, session } = revocable()
      for (let at = 0; at < count; at++) {
        const client = await session({ channels: [`doc:${at}`, `user:${at}:*`] })
        client.send('SUBSCRIBE', `doc:${at}`)
        client.send('PSUBSCRIBE', `user:${at}:*`)
      }
      const record = () => server.tokens.revocations.list().next().value
      return countOperations(() => {
        admin.send('TOKEN', ...`${recheck(target)} DRYRUN`.split(' '))
        admin.send('TOKEN', ...recheck(target).split(' '))
        server.tokens.revocations.onExpired(record())
        server.turn.end()
      })
    }
    expect(await costWith(1_000)).toBeLessThan(1.2 * (await costWith(100)))
  },
)

const OWN = Array.from({ length: 250 }, (_, at) => `doc:own:${at}`)

test.each([
  ['names, and is older', OWN, NOW - 10, (at) => `doc:${at}`],
  ['a narrow pattern, and is older', ['doc:own:*'], NOW - 10, (at) => `doc:${at}`],
  ['a broad pattern, and is newer', ['doc:*'], NOW, (at) => `doc:${at}`],
  ['the one rechecked name, and is newer', ['doc:1'], NOW, () => 'doc:1'],
])('a login whose token has %s, costs no more with more rechecks', (_, channels, iat, targetOf) => {
  const costWith = (count) => {
    const { server } = revocable({ 'jwt-max-token-size': '32kb' })
    const add = (target, beforeMs) => {
      const order = { kind: 'channel', target, beforeMs, issuedByMs: PURPOSE_CODES.recheck }
      server.tokens.revocations.add(revocationOrder(order), 'backend', 0, beforeMs)
    }
    for (let at = 0; at < count; at++) add(targetOf(at), iat < NOW ? NOW * 1000 : (NOW - 60) * 1000)
    add('other', NOW * 1000)
    const client = server.connect()
    const auth = command('AUTH', 'jwt', tokenFor({ channels }, { iat, respcast_settle: true }))
    const cost = countOperations(() => client.write(auth))
    expect(client.read()).toContain('+OK')
    return cost
  }
  expect(costWith(5_000)).toBeLessThan(1.2 * costWith(500))
})

test.each([
  [recheck('a'), 'websocket', true, true],
  [recheck('a'), 'websocket', false, false],
  [recheck('a'), 'tcp', true, false],
  ['REVOKE CHANNEL a FOR SUB 42 BEFORE NOW', 'websocket', true, false],
  ['REVOKE CHANNEL a PERSIST', 'websocket', true, false],
])('%s over %s, after the PING: %s, leaves the connection open: %s', async (line, ...rest) => {
  const [transport, follows, staysOpen] = rest
  const { session, token, publish } = revocable()
  const client = await session(undefined, {}, { transport, protocol: 3 })
  if (follows) client.send('PING', RECHECK_PING)
  client.send('SUBSCRIBE', 'a', 'b')
  await token(line)
  expect([publish('a', 'x'), publish('b', 'x')]).toEqual([':0\r\n', `:${Number(staysOpen)}\r\n`])
  expect(client.client.closed).toBe(!staysOpen)
})

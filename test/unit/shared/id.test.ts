import { describe, expect, test } from 'vitest'
import { showId } from '../../../shared/id.ts'
import { coreWithControl } from '../../support/fake-control.ts'
import { tokenFor } from '../../support/tokens.ts'
import { revocable } from '../token/revoke/support.ts'

describe.each([
  ['1:27', showId],
  ['#1:27', (id) => `#${showId(id)}`],
  ['id=27', (id) => `id=${id}`],
])('an id written as %s', (_form, show) => {
  test.each([
    ['CLIENT LIST ID', 'user=jwt:42'],
    ['CLIENT KILL ID', ':1\r\n'],
    ['CLIENT UNBLOCK', ':0\r\n'],
    ['CLIENT TRACKING ON REDIRECT', '+OK'],
    ['TOKEN EXPLAIN CLIENT', 'jwt:42'],
    ['RESPCAST SUBSCRIPTIONS', 'shardchannels'],
    ['RESPCAST CLIENTS MATCH', 'jwt:42'],
  ])('is accepted by %s', async (line, reply) => {
    const { server } = coreWithControl()
    const session = server.connect({ transport: 'websocket' })
    await session.sendAndWait('AUTH', 'jwt', tokenFor({}))
    expect(showId(session.client.id)).toContain(':')
    const words = [...line.split(' '), show(session.client.id)]
    expect(await server.connect().sendAndWait(...words)).toContain(reply)
  })

  test('is accepted by TOKEN UNREVOKE', async () => {
    const { server, token } = revocable({}, undefined, 1)
    await token('REVOKE SUB 42')
    const [record] = server.tokens.revocations.list()
    expect(await token(`UNREVOKE ${show(record.id)}`)).toBe('+OK\r\n')
    expect(server.tokens.revocations.size).toBe(0)
  })
})

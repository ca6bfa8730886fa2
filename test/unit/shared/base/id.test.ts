import { describe, expect, test } from 'vitest'
import { parseId, showId } from '../../../../shared/base/id.ts'
import { coreWithControl } from '../../../support/upstream/fake-control.ts'
import { tokenFor } from '../../../support/token/tokens.ts'
import { revocable } from '../../access/token/revoke/support.ts'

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

test('an id is the number of its gateway and a counter, if gateways share what has ids', () => {
  expect([27, 2 ** 40 - 1].map(showId)).toEqual(['27', '1099511627775'])
  expect([3 * 2 ** 40 + 27, 4_095 * 2 ** 40].map(showId)).toEqual(['3:27', '4095:0'])
  expect(showId(3 * 2 ** 40 + 412_345_640_127)).toBe('3:412345640127')
})

test.each([0, 27, 2 ** 40 - 1, 2 ** 40 + 1, 3 * 2 ** 40 + 412_345_640_127, 4_096 * 2 ** 40 - 1])(
  'parses every displayed form of the id %d',
  (id) => {
    const forms = [String(id), showId(id), `#${showId(id)}`, `id=${id}`, ` ${showId(id)}\n`]
    expect(forms.map(parseId)).toEqual(forms.map(() => id))
  },
)

test.each(['', '#', '3:', ':1', '1:2:3', '-1', '1e3', '3:…40127', `1:${2 ** 40}`, '9'.repeat(20)])(
  'rejects the id "%s"',
  (text) => expect(parseId(text)).toBeUndefined(),
)

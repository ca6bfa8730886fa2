import { describe, expect, test } from 'vitest'
import { SESSION_COMMANDS } from '../../../../server/access/acl/catalog.ts'
import { describeUser } from '../../../../server/access/acl/describe.ts'
import { hasCommand } from '../../../../server/access/acl/user.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { CATALOG, tokenFor, userOf } from '../../../support/token/tokens.ts'

const HISTORY = ['xsubscribe', 'xrange', 'xrevrange', 'xread']
const WATCHING = ['presence|watch', 'presence|count', 'presence|scan']
const WRITING = ['xtrim', 'xdel', 'presence|set']

function extensionsOf(rules: string): string[] {
  const [root] = userOf('u', rules).selectors
  return CATALOG.extensions.filter(([{ id }]) => hasCommand(root, id)).map(([{ name }]) => name)
}

describe('History and presence commands', () => {
  test.each([
    ['+@all', [...HISTORY, ...WATCHING, ...WRITING]],
    ['+@all -@pubsub', []],
    ['+@all -@pubsub +publish', WRITING],
    ['+@all -subscribe -psubscribe -ssubscribe', WRITING],
    ['+@all -publish', [...HISTORY, ...WATCHING]],
    ['+@slow +@fast -@pubsub', []],
    ['+@stream +@all -@pubsub', []],
    ['+@all -@pubsub +xrange', ['xrange', 'xread']],
    ['+xrange -xread', ['xrange']],
    ['+xread', ['xread']],
    ['+@stream -xrange', ['xsubscribe', 'xrevrange', 'xtrim', 'xdel']],
    ['+@stream -@blocking', ['xsubscribe', 'xrange', 'xrevrange', 'xtrim', 'xdel']],
    ['+@all -@pubsub +@read', ['xrange', 'xrevrange', 'xread']],
    ['+@all +@stream -@pubsub', [...HISTORY, 'xtrim', 'xdel']],
    ['+@all -@pubsub +presence', [...WATCHING, 'presence|set']],
    ['+@all -@pubsub +presence|set', ['presence|set']],
    ['+@stream', [...HISTORY, 'xtrim', 'xdel']],
    ['+@stream -xtrim', HISTORY],
    ['-@fast +@stream -xtrim', HISTORY],
    ['+@stream +@fast -xtrim -presence', HISTORY],
    ['+@stream -@fast', [...HISTORY, 'xtrim']],
    ['+xtrim', ['xtrim', 'xdel']],
    ['+xtrim -xdel', ['xtrim']],
    ['+xdel', ['xdel']],
  ])('under %s', (rules, allowed) => {
    expect(extensionsOf(rules).toSorted()).toEqual(allowed.toSorted())
    // An ACL file gives the same user back.
    const saved = describeUser(userOf('u', rules)).slice('user u '.length)
    expect(extensionsOf(saved)).toEqual(extensionsOf(rules))
  })

  test('return with SUBSCRIBE', () => {
    const server = new TestCore()
    server.setUser('u', '+@all -subscribe')
    server.setUser('u', '+subscribe')
    expect(hasCommand(server.users.get('u')!.selectors[0], CATALOG.get('xrange').id)).toBe(true)
  })

  test.each([
    ['role', 'role:r', { roles: ['r'] }],
    ['ceiling', 'jwt:42', { channels: ['room:*'], presence: ['room:*'] }],
  ])('deliver nothing through a %s that denies reading', async (_kind, name, grants) => {
    const server = new TestCore({ history: 'room:*', presence: 'room:*' })
    server.setUser(name, 'resetchannels &room:* +@all -@pubsub +publish')
    const client = server.connect({ protocol: 3 })
    await client.sendAndWait('AUTH', 'jwt', tokenFor(grants))
    for (const line of [
      'XSUBSCRIBE STREAMS room:1 0',
      'XRANGE room:1 - +',
      'XREAD STREAMS room:1 0',
      'PRESENCE WATCH room:1',
    ]) {
      expect(client.send(...line.split(' '))).toMatch(/^-NOPERM/)
    }
    expect(client.send('PUBLISH', 'room:1', 'x')).toBe(':0\r\n')
  })
})

test.each(SESSION_COMMANDS)('No ceiling takes %s from a session', async (name) => {
  const server = new TestCore()
  server.setUser('jwt:42', '-@all +subscribe +psubscribe +publish')
  const client = server.connect({ protocol: 3 })
  await client.sendAndWait('AUTH', 'jwt', tokenFor({ channels: ['*'] }))
  expect(client.send('TOKEN', 'WHY', name, 'a')).toBe(client.send('TOKEN', 'WHY', 'subscribe', 'a'))
  expect(client.send(...name.split('|'))).not.toContain('NOPERM')
})

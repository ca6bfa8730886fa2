import { expect, test } from 'vitest'
import { readPermissions } from '../../../../../../web/console/model/access/effective.ts'
import { replyOf, tryToken } from '../../../../../support/core/core-replies.ts'
import { TestCore } from '../../../../../support/core/test-core.ts'
import { tokenFor } from '../../../../../support/token/tokens.ts'

test('channels that a ceiling removes are not listed as allowed', async () => {
  const core = new TestCore()
  core.setUser('jwt:42', 'on resetchannels &room:1 +@all')
  const { client } = await tryToken(
    core,
    tokenFor({ publish: ['room:*', 'billing'] }, { sub: '42' }),
  )
  const { actions, removals } = readPermissions(
    await replyOf(core, 'RESPCAST', 'PERMISSIONS', String(client.id)),
  )
  expect(new Map(actions).get('publish')).toEqual([['room:1']])
  expect(removals.toSorted()).toEqual([
    'The ceiling jwt:42 narrows room:* (publish).',
    'The ceiling jwt:42 removes billing (publish).',
  ])
})

test.each([
  ['x', 'ERR Invalid client ID'],
  ['1:99', 'ERR No such client ID'],
  ['1', 'ERR The client is not logged in with a token'],
])('the client %s has no permissions to list', async (id, message) => {
  expect(await replyOf(new TestCore(), 'RESPCAST', 'PERMISSIONS', id)).toMatchObject({ message })
})
